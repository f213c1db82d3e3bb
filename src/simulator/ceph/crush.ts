/**
 * Simulates Ceph's CRUSH map, which determines where data is stored.
 *
 * The map is a tree of "buckets", by default root → host → OSD. Each pool has a rule that specifies a failure domain,
 * such as `host`, and each copy of the data goes into a different one.
 *
 * We don't store the tree. Each OSD has its own path of buckets, and we build the tree from those paths when it is
 * shown.
 */

import { GIB } from '../base/sizes.ts'
import type { Bucket, Ceph, CephPool, CrushRule, Osd } from '../model/ceph.ts'

export const DEFAULT_RULE: CrushRule = { name: 'replicated_rule', root: 'default', failureDomain: 'host' }

export const ruleOf = (pool: CephPool): CrushRule => pool.rule ?? DEFAULT_RULE

/** Returns the distinct rules, starting with the default one. A rule's index is its ID. */
export function listRules({ pools }: Ceph): CrushRule[] {
  const rules = [DEFAULT_RULE, ...pools.map(ruleOf)]
  return [...new Map(rules.map((rule) => [rule.name, rule])).values()]
}

/** Returns the buckets above an OSD, starting with the root. */
export const bucketsOf = ({ buckets, node }: Osd): Bucket[] =>
  buckets ?? [
    { type: 'root', name: 'default' },
    { type: 'host', name: node },
  ]

/** Returns the name of the OSD's failure domain under this rule, or `undefined` if the rule never selects the OSD. */
export function failureDomainOf({ root, deviceClass, failureDomain }: CrushRule, osd: Osd): string | undefined {
  const path = [...bucketsOf(osd), { type: 'osd', name: `osd.${osd.id}` }]
  if (!path.some(({ name }) => name === root)) return undefined
  if (deviceClass !== undefined && deviceClass !== osd.deviceClass) return undefined
  return path.find(({ type }) => type === failureDomain)?.name
}

export interface BucketTree extends Bucket {
  id: number
  buckets: BucketTree[]
  osds: Osd[]
}

/** Builds the bucket trees from the OSDs' paths. The `default` root is included even if it is empty. */
export function listRoots({ osds }: Ceph): BucketTree[] {
  const roots: BucketTree[] = [{ id: -1, type: 'root', name: 'default', buckets: [], osds: [] }]
  let lastId = -1
  function findOrAdd(siblings: BucketTree[], bucket: Bucket): BucketTree {
    const existing = siblings.find(({ name }) => name === bucket.name)
    if (existing) return existing
    // Bucket IDs are negative: -1, -3, -5 and so on.
    lastId -= 2
    const added = { ...bucket, id: lastId, buckets: [], osds: [] }
    siblings.push(added)
    return added
  }

  for (const osd of osds) {
    let parent: BucketTree | undefined
    for (const bucket of bucketsOf(osd)) parent = findOrAdd(parent?.buckets ?? roots, bucket)
    parent?.osds.push(osd)
  }
  return roots
}

/** Formats the map like `crushtool -d`, but without the tunables and types. */
export function showCrushMap(ceph: Ceph): string {
  return [
    '# begin crush map\n\n# devices',
    ...ceph.osds.map(({ id, deviceClass }) => `device ${id} osd.${id} class ${deviceClass}`),
    '\n# buckets',
    ...listRoots(ceph).flatMap(showBucket),
    '\n# rules',
    ...listRules(ceph).map((rule, id) => showRule(ceph, rule, id)),
    '\n# end crush map\n',
  ].join('\n')
}

const section = (title: string, lines: string[]): string => `${title} {\n\t${lines.join('\n\t')}\n}`

const listOsds = ({ buckets, osds }: BucketTree): Osd[] => [...buckets.flatMap(listOsds), ...osds]

/** Returns the CRUSH weight of these OSDs, which is their total size in TiB. */
const weightOf = (osds: Osd[]): string =>
  (osds.reduce((bytes, { sizeBytes }) => bytes + sizeBytes, 0) / (1024 * GIB)).toFixed(3)

/** Formats a bucket, preceded by the buckets that it contains. */
function showBucket({ id, type, name, buckets, osds }: BucketTree): string[] {
  const lines = [
    `id ${id}\t\t# do not change unnecessarily`,
    'alg straw2',
    'hash 0\t# rjenkins1',
    ...buckets.map((bucket) => `item ${bucket.name} weight ${weightOf(listOsds(bucket))}`),
    ...osds.map((osd) => `item osd.${osd.id} weight ${weightOf([osd])}`),
  ]
  return [...buckets.flatMap(showBucket), section(`${type} ${name}`, lines)]
}

/**
 * Formats a rule in CRUSH's syntax: start at the root (`take`), then pick an OSD in each failure domain (`choose…`).
 */
function showRule({ pools }: Ceph, { name, root, deviceClass, failureDomain }: CrushRule, id: number): string {
  const isErasure = pools.some(({ rule, dataChunkCount }) => rule?.name === name && dataChunkCount !== undefined)
  const choose = failureDomain === 'osd' ? 'choose' : 'chooseleaf'

  const lines = [`id ${id}`, `type ${isErasure ? 'erasure' : 'replicated'}`]
  if (isErasure) lines.push('step set_chooseleaf_tries 5', 'step set_choose_tries 100')
  lines.push(
    deviceClass === undefined ? `step take ${root}` : `step take ${root} class ${deviceClass}`,
    `step ${choose} ${isErasure ? 'indep' : 'firstn'} 0 type ${failureDomain}`,
    'step emit',
  )
  return section(`rule ${name}`, lines)
}
