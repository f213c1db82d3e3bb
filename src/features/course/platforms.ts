/** A decision matrix of three free platforms. The scores are those of a 2023 thesis at the Universidad del Azuay. */

export const criteria = ['scalability', 'storage', 'ha', 'resources', 'installation', 'support'] as const

export type Criterion = (typeof criteria)[number]
export type Weights = Record<Criterion, number>

/** Scores from 1 (weak) to 3 (strong). */
export const hypervisors = [
  { name: 'Proxmox VE', scores: { scalability: 2, storage: 3, ha: 3, resources: 3, installation: 3, support: 3 } },
  { name: 'oVirt', scores: { scalability: 2, storage: 3, ha: 3, resources: 3, installation: 2, support: 3 } },
  { name: 'OpenStack', scores: { scalability: 3, storage: 3, ha: 2, resources: 2, installation: 1, support: 3 } },
] as const

type Platform = (typeof hypervisors)[number]

export const totalOf = ({ scores }: Platform, weights: Weights): number =>
  criteria.reduce((sum, criterion) => sum + scores[criterion] * weights[criterion], 0)

/** The platforms with the highest total; several in a tie. */
export function findWinners(weights: Weights): Platform[] {
  const highest = Math.max(...hypervisors.map((platform) => totalOf(platform, weights)))
  return hypervisors.filter((platform) => totalOf(platform, weights) === highest)
}
