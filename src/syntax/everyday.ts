/** Commands and groups in the order in which people need them; what is not listed follows by name. */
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

/** Sorts paths of commands and names of groups so that a list begins with what people do most. */
export function byFrequencyOfUse(a: string, b: string): number {
  return rankPath(a) - rankPath(b) || rankVerb(a) - rankVerb(b) || a.localeCompare(b)
}

function rankPath(path: string): number {
  const group = path.split(' ')[0]!
  const rank = everyday.indexOf(everyday.includes(path) ? path : group)
  return rank === -1 ? everyday.length : rank
}

/** Within a group, these come first. */
const everydayVerbs =
  'status list who next create start shutdown show run plan ack restore add drain reboot join apply'.split(' ')

function rankVerb(path: string): number {
  const rank = everydayVerbs.indexOf(path.slice(path.indexOf(' ') + 1))
  return rank === -1 ? everydayVerbs.length : rank
}
