/** Replaces `Deno` in front of `test()`, so that `deno fmt` still recognizes a test. */
export const sanitized = {
  /** Registers a test that fails if it leaves a timer, an operation or a resource behind. */
  test(name: string, body: () => Promise<void>): void {
    Deno.test(name, { sanitizeOps: true, sanitizeResources: true }, body);
  },
};
