export { FILE_PART_BYTES, type FilesConfiguration } from "./state.ts";
