/**
 * The decision matrix behind `learn compare`, which compares three free virtualization platforms. The student weights
 * each criterion, and the platform with the highest weighted total wins. The scores come from a 2023 thesis at the
 * Universidad del Azuay.
 */

export const criteria = ['scalability', 'storage', 'ha', 'resources', 'installation', 'support'] as const

export type Criterion = (typeof criteria)[number]
export type Weights = Record<Criterion, number>

/** The platforms, with a score from 1 (weak) to 3 (strong) for each criterion. */
export const hypervisors = [
  { name: 'Proxmox VE', scores: { scalability: 2, storage: 3, ha: 3, resources: 3, installation: 3, support: 3 } },
  { name: 'oVirt', scores: { scalability: 2, storage: 3, ha: 3, resources: 3, installation: 2, support: 3 } },
  { name: 'OpenStack', scores: { scalability: 3, storage: 3, ha: 2, resources: 2, installation: 1, support: 3 } },
] as const

type Platform = (typeof hypervisors)[number]

export const totalOf = ({ scores }: Platform, weights: Weights): number =>
  criteria.reduce((sum, criterion) => sum + scores[criterion] * weights[criterion], 0)

/** Returns the platform with the highest weighted total, or several if they are tied. */
export function findWinners(weights: Weights): Platform[] {
  const highest = Math.max(...hypervisors.map((platform) => totalOf(platform, weights)))
  return hypervisors.filter((platform) => totalOf(platform, weights) === highest)
}
