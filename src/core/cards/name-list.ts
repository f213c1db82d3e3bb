/** More names do not fit into the field of a card. */
const defaultMaxCount = 20

/** Lists the first names and counts the rest, in any language: `web1, web2, +12`. */
export function joinFirstNames(names: readonly string[], maxCount = defaultMaxCount): string {
  const named = names.slice(0, maxCount).join(', ')
  return names.length > maxCount ? `${named}, +${names.length - maxCount}` : named
}
