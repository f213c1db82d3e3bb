/**
 * Works out on which OSDs (the daemons of single disks) each Ceph pool keeps its data.
 *
 * Ceph places data by its CRUSH map: a tree of buckets, such as root, rack and host, with the OSDs as leaves. Each pool
 * has a rule that names a subtree and a "failure domain", the type of bucket that gets at most one copy. For example,
 * `take default; chooseleaf firstn 0 type host; emit` puts each copy on a different host. An erasure-coded pool stores
 * chunks in place of copies, of which k are needed to read the data.
 *
 * Only rules of that simple form are understood. For any other the result is an uncertainty, never a guess.
 */
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import type { CephOsd, CephPool } from '../../proxmox/replies/ceph.ts'
import type { CrushMap, CrushRule } from '../../proxmox/replies/ceph-crush.ts'
import type { CephStatus } from '../../proxmox/replies/ceph-status.ts'
import { hasPgState } from './redundancy.ts'
import type { LossFinding } from './texts.ts'

export interface CephLayout {
  osds: readonly CephOsd[]
  pools: readonly CephPool[]
  crush: CrushMap
}

/** An OSD that a pool's rule can choose. A failure domain gets at most one copy or chunk of any data. */
export interface PlacedOsd extends CephOsd {
  failureDomain: string
}

export interface PoolPlacement {
  pool: CephPool
  osds: PlacedOsd[]
  /** Whether the rule keeps the pool to one device class. */
  isBoundToClass: boolean
}

/** Why nothing can be promised about a layout. `lossTexts` explains each reason. */
export type LayoutUncertainty = LossFinding<'unknown-rule' | 'unknown-machine' | 'shared-machine'>

/** An OSD whose `hostname` is none of `nodeNames` counts as one on an unknown machine. */
export async function readLayout(
  proxmox: Proxmox,
  node: string,
  nodeNames: readonly string[],
  options?: CallOptions,
): Promise<CephLayout> {
  const [listedOsds, pools, crush] = await Promise.all([
    proxmox.cephOsds(node, options),
    proxmox.cephPools(node, options),
    proxmox.cephCrushMap(node, options),
  ])
  const osds = listedOsds.map((osd) => ({ ...osd, node: nodeNames.find((name) => name === osd.node) }))
  return { osds, pools, crush }
}

/** How many copies or chunks hold all of the data. Ceph never accepts a `min_size` below k, so that stands in for an unknown k. */
export function countNeededPieces({ type, dataChunkCount, minSize }: CephPool): number {
  return type === 'replicated' ? 1 : (dataChunkCount ?? minSize)
}

export const countFailureDomains = (osds: readonly PlacedOsd[]): number =>
  new Set(osds.map(({ failureDomain }) => failureDomain)).size

/** Whether Ceph moves data to this OSD. */
export const acceptsData = ({ isUp, isIn, crushWeight }: CephOsd): boolean => isUp && isIn && crushWeight > 0

/**
 * The pools that lose a copy or chunk when these OSDs stop. The result is a `LayoutUncertainty` if a pool's rule is not understood, or
 * if one node can hold several of its copies.
 */
export function findAffectedPools(
  layout: CephLayout,
  status: CephStatus,
  stoppingOsds: readonly CephOsd[],
): PoolPlacement[] | LayoutUncertainty {
  const placements: PoolPlacement[] = []
  for (const pool of layout.pools) {
    const placement = placePool(layout, pool)
    if (!placement) return { reason: 'unknown-rule', values: { pool: pool.name, rule: pool.crushRule || '?' } }
    placements.push(placement)
  }

  // After a rule has changed, data stays on OSDs outside of it until it has been moved. An OSD that is out causes such states itself.
  const isMoving = hasPgState(status, 'remapped') && stoppingOsds.some(({ isIn, pgCount }) => isIn && pgCount > 0)
  const isStopping = ({ id }: CephOsd): boolean => stoppingOsds.some((osd) => osd.id === id)
  const affected = isMoving ? placements : placements.filter(({ osds }) => osds.some(isStopping))

  for (const { pool, osds } of affected) {
    const node = findNodeInSeveralDomains(osds)
    if (node !== undefined) return { reason: 'shared-machine', values: { pool: pool.name, rule: pool.crushRule, node } }
  }
  return affected
}

/** An OSD that runs on an unknown machine may stop with any node. */
export function findUnlocatedOsd({ osds }: CephLayout): LayoutUncertainty | undefined {
  const osd = osds.find(({ node, isUp }) => isUp && node === undefined)
  return osd && { reason: 'unknown-machine', values: { osd: `osd.${osd.id}` } }
}

/** Whether the layout is as Proxmox creates it: every pool is replicated, can use every OSD, and has one failure domain for each node. */
export function isPlainLayout(layout: CephLayout): boolean {
  return layout.pools.every((pool) => {
    const osds = placePool(layout, pool)?.osds ?? []
    const isByNode = osds.every(({ node, failureDomain }) => node === failureDomain)
    return pool.type === 'replicated' && osds.length === layout.osds.length && isByNode
  })
}

function findNodeInSeveralDomains(osds: readonly PlacedOsd[]): string | undefined {
  const usedOsds = osds.filter(({ node, isIn, pgCount }) => node !== undefined && (isIn || pgCount > 0))
  return usedOsds.find(({ node }) => countFailureDomains(usedOsds.filter((osd) => osd.node === node)) > 1)?.node
}

/** Finds the OSDs that the pool's rule can choose. It finds no placement for a type or a rule that it does not understand. */
export function placePool({ osds, crush }: CephLayout, pool: CephPool): PoolPlacement | undefined {
  const rule = crush.rules.find(({ name }) => name === pool.crushRule)
  const choice = rule && parseSimpleRule(rule, pool.size)
  if (!choice || !['replicated', 'erasure'].includes(pool.type)) return undefined
  const { root, deviceClass, domainType } = choice

  const osdsByName = new Map(osds.map((osd) => [`osd.${osd.id}`, osd]))
  const bucketsByName = new Map(crush.buckets.map((bucket) => [bucket.name, bucket]))
  function listOsdsBelow(name: string, outerDomain: string | undefined): PlacedOsd[] {
    const bucket = bucketsByName.get(name)
    const failureDomain = (bucket?.type ?? 'osd') === domainType ? name : outerDomain
    if (bucket) return bucket.items.flatMap((item) => listOsdsBelow(item, failureDomain))

    const osd = osdsByName.get(name)
    if (!osd || failureDomain === undefined) return []
    return deviceClass === undefined || osd.deviceClass === deviceClass ? [{ ...osd, failureDomain }] : []
  }

  if (!bucketsByName.has(root)) return undefined
  return { pool, osds: listOsdsBelow(root, undefined), isBoundToClass: deviceClass !== undefined }
}

interface SimpleRule {
  root: string
  deviceClass: string | undefined
  domainType: string
}

/** The form that Proxmox and `ceph osd crush rule create-*` write: one root, and one choice for all copies. */
const simpleRulePattern =
  /^take (?<root>\S+)(?: class (?<deviceClass>\S+))?;(?<choose>choose|chooseleaf) (?:firstn|indep) (?<count>\d+) type (?<domainType>\S+);emit$/

function parseSimpleRule({ steps }: CrushRule, poolSize: number): SimpleRule | undefined {
  // Steps such as `set_choose_tries` only tune how often CRUSH tries.
  const placingSteps = steps.filter((step) => !step.startsWith('set_'))
  const { root, deviceClass, choose, count, domainType } = simpleRulePattern.exec(placingSteps.join(';'))?.groups ?? {}
  if (root === undefined || domainType === undefined) return undefined

  const endsAtOsds = choose === 'chooseleaf' || domainType === 'osd'
  const placesAllCopies = count === '0' || Number(count) >= poolSize
  return endsAtOsds && placesAllCopies ? { root, deviceClass, domainType } : undefined
}
