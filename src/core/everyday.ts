/** Commands and groups in the order in which people need them; what is not listed follows by name. */
const everyday = [
  ...[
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
  ],
  ...['incident', 'why', 'oncall', 'impact', 'drill', 'job', 'quorum', 'blueprint', 'cluster'],
]

/** Sorts paths of commands and names of groups so that a list begins with what people do most. */
export function byNeed(a: string, b: string): number {
  return rankOf(a) - rankOf(b) || a.localeCompare(b)
}

function rankOf(path: string): number {
  const group = path.split(' ')[0]!
  const rank = everyday.indexOf(everyday.includes(path) ? path : group)
  return rank === -1 ? everyday.length : rank
}
