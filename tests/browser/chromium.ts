import { TEST_TIMEOUT_MS } from "../support/test_timeout.ts";
import { TestProcess } from "../support/process.ts";
import { DevTools } from "./dev_tools.ts";
import { BrowserPage } from "./browser_page.ts";
import { removeDirectory } from "../support/remove_directory.ts";

const ANNOUNCEMENT = /^DevTools listening on (ws:\S+)$/;

/** Headless Chromium with a temporary profile. */
export class Chromium implements AsyncDisposable {
  readonly #tools: DevTools;
  readonly #resources: AsyncDisposableStack;

  static async start(): Promise<Chromium> {
    await using stack = new AsyncDisposableStack();
    const profile = await Deno.makeTempDir({ prefix: "masterd-chromium-" });
    stack.defer(() => removeDirectory(profile));
    const browser = stack.use(
      TestProcess.start("chromium-headless-shell", { args: flags(profile) }),
    );
    const line = await browser.waitForLine(ANNOUNCEMENT, {
      limitMs: TEST_TIMEOUT_MS,
    });
    const tools = await DevTools.connect(ANNOUNCEMENT.exec(line.text)![1]!);
    stack.use(tools);
    stack.defer(async () => {
      // Chromium waits for its child processes, which write to the profile until then.
      await tools.call("Browser.close");
      await browser.ends();
    });
    return new Chromium(tools, stack.move());
  }

  private constructor(tools: DevTools, resources: AsyncDisposableStack) {
    this.#tools = tools;
    this.#resources = resources;
  }

  /** Opens an empty tab. */
  async page(): Promise<BrowserPage> {
    return await BrowserPage.open(this.#tools);
  }

  /** Opens the page of a master in a new tab, and waits until it has its event stream. */
  async livePage(url: string): Promise<BrowserPage> {
    const page = await this.page();
    await page.show(url);
    await page.untilText("#link", /^Live/);
    return page;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#resources.disposeAsync();
  }
}

function flags(profile: string): string[] {
  return [
    "--remote-debugging-port=0",
    `--user-data-dir=${profile}`,
    "--no-first-run",
    "--disable-gpu",
    "--disable-dev-shm-usage",
    "--hide-scrollbars",
    "--force-color-profile=srgb",
    // Tests run as root in a container, where Chromium's sandbox does not work; only our page is
    // opened.
    "--no-sandbox",
    "about:blank",
  ];
}
