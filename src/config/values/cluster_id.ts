/**
 * The ID of the YARN application to which a container belongs, from its `CONTAINER_ID`
 * (`container_e17_1410901177871_0001_01_000005`); undefined if the text is not a container ID.
 */
export function yarnApplicationId(containerId: string): string | undefined {
  // YARN adds the epoch (e17) after the first restart of the resource manager.
  const match = /^container_(?:e\d+_)?(\d+)_(\d+)_\d+_\d+$/.exec(containerId.trim());
  return match ? `application_${match[1]}_${match[2]}` : undefined;
}
