import { JuteReader, ProtocolError } from "../../../../src/zookeeper/wire/jute_reader.ts";
import { SERVED_OPERATIONS } from "../../../../src/zookeeper/server/request_handler.ts";
import { HostileFrames } from "../../../support/wire/hostile_frames.ts";
import { randomSource } from "../../../support/random_source.ts";

const INPUTS = 20_000;

Deno.test("every operation decodes or rejects arbitrary bytes", () => {
  const random = randomSource();
  const frames = new HostileFrames(random);
  const codecs = [...SERVED_OPERATIONS.values()];
  for (let input = 0; input < INPUTS; input++) {
    const { shortName, request } = codecs[random.below(codecs.length)]!;
    const body = frames.nextBody();
    try {
      request.read(new JuteReader(body));
    } catch (error) {
      if (error instanceof ProtocolError) continue;
      throw new Error(`${random.seed}: ${shortName} of ${body}`, { cause: error });
    }
  }
});
