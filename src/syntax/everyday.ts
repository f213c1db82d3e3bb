/**
 * The most frequently used commands and groups, most frequent first. This order is used in help, in autocompletion and
 * to break ties when interpreting free text.
 */
const everyday = [
  'status',
  'vm list',
  'vm create',
  'vm start',
  'vm shutdown',
  'vm show',
  'vm',
  'ct',
  'backup',
  'storage',
  'node',
  'ha groups',
  'ha group create',
  'ha group set',
  'ha',
  'incident',
  'why',
  'top',
  'recap',
  'oncall',
  'impact',
  'drill',
  'job',
  'quorum',
  'blueprint',
  'cluster',
]

/**
 * Compares command paths or group names so that the most used sort first. Unlisted ones follow by verb, then
 * alphabetically.
 */
export function byFrequencyOfUse(a: string, b: string): number {
  return rankPath(a) - rankPath(b) || rankVerb(a) - rankVerb(b) || a.localeCompare(b)
}

/** Returns the position of the path or else its group in `everyday`. Unlisted ones rank last. */
function rankPath(path: string): number {
  const group = path.split(' ')[0]!
  const rank = everyday.indexOf(everyday.includes(path) ? path : group)
  return rank === -1 ? everyday.length : rank
}

/** The verbs that come first within a group. */
const everydayVerbs =
  'status list who next create start shutdown show run plan ack restore add drain reboot join apply'.split(' ')

function rankVerb(path: string): number {
  const rank = everydayVerbs.indexOf(path.slice(path.indexOf(' ') + 1))
  return rank === -1 ? everydayVerbs.length : rank
}
