/**
 * Works out which OSDs each Ceph pool stores its data on.
 *
 * Ceph places data according to its CRUSH map: a tree of buckets, such as root, rack and host, with the OSDs as leaves.
 * Each pool has a rule that specifies a subtree and a "failure domain", the type of bucket that gets at most one copy.
 * For example, `take default; chooseleaf firstn 0 type host; emit` puts each copy on a different host. An erasure-coded
 * pool stores chunks instead of copies, and needs k of them to read the data.
 *
 * We only parse rules of this simple form. For any other rule we report a `LayoutUncertainty` instead of guessing.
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

/** An OSD that a pool's rule can choose. OSDs in the same `failureDomain` never share copies or chunks of an object. */
export interface PlacedOsd extends CephOsd {
  failureDomain: string
}

export interface PoolPlacement {
  pool: CephPool
  osds: PlacedOsd[]
  /** Whether the rule restricts the pool to one device class, such as `ssd`. */
  isBoundToClass: boolean
}

/** The reason why we can't make predictions about a layout. See `lossTexts` for what each reason means. */
export type LayoutUncertainty = LossFinding<'unknown-rule' | 'unknown-machine' | 'shared-machine'>

/** Reads the OSDs, pools and CRUSH map through `node`. An OSD on a host outside `nodeNames` gets `node: undefined`. */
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

/**
 * Returns how many copies or chunks are needed to read all of a pool's data. If an erasure-coded pool's k is unknown,
 * `minSize` is a safe substitute, because Ceph never accepts a `min_size` below k.
 */
export function countNeededPieces({ type, dataChunkCount, minSize }: CephPool): number {
  return type === 'replicated' ? 1 : (dataChunkCount ?? minSize)
}

export const countFailureDomains = (osds: readonly PlacedOsd[]): number =>
  new Set(osds.map(({ failureDomain }) => failureDomain)).size

/** Returns whether Ceph can move data to this OSD. */
export const acceptsData = ({ isUp, isIn, crushWeight }: CephOsd): boolean => isUp && isIn && crushWeight > 0

/**
 * Returns the pools that lose a copy or chunk when these OSDs stop. Returns a `LayoutUncertainty` instead if we can't
 * parse some pool's rule, or if one node could hold several copies of an affected pool's data.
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

  // After a rule change, data stays on OSDs outside the rule until it has been moved, so any pool may be affected.
  // Ignore OSDs that are out, because being out is itself a cause of `remapped`.
  const isMoving = hasPgState(status, 'remapped') && stoppingOsds.some(({ isIn, pgCount }) => isIn && pgCount > 0)
  const isStopping = ({ id }: CephOsd): boolean => stoppingOsds.some((osd) => osd.id === id)
  const affected = isMoving ? placements : placements.filter(({ osds }) => osds.some(isStopping))

  for (const { pool, osds } of affected) {
    const node = findNodeInSeveralDomains(osds)
    if (node !== undefined) return { reason: 'shared-machine', values: { pool: pool.name, rule: pool.crushRule, node } }
  }
  return affected
}

/** Returns an uncertainty if a running OSD is on an unknown machine, since stopping any node might stop that OSD. */
export function findUnlocatedOsd({ osds }: CephLayout): LayoutUncertainty | undefined {
  const osd = osds.find(({ node, isUp }) => isUp && node === undefined)
  return osd && { reason: 'unknown-machine', values: { osd: `osd.${osd.id}` } }
}

/**
 * Returns whether the layout is Proxmox's default: every pool is replicated, can use every OSD, and has one failure
 * domain per node.
 */
export function isPlainLayout(layout: CephLayout): boolean {
  return layout.pools.every((pool) => {
    const osds = placePool(layout, pool)?.osds ?? []
    const isByNode = osds.every(({ node, failureDomain }) => node === failureDomain)
    return pool.type === 'replicated' && osds.length === layout.osds.length && isByNode
  })
}

/** Finds a node whose OSDs span several failure domains, so that it could hold more than one copy of the same data. */
function findNodeInSeveralDomains(osds: readonly PlacedOsd[]): string | undefined {
  const usedOsds = osds.filter(({ node, isIn, pgCount }) => node !== undefined && (isIn || pgCount > 0))
  return usedOsds.find(({ node }) => countFailureDomains(usedOsds.filter((osd) => osd.node === node)) > 1)?.node
}

/** Finds the OSDs that the pool's rule can choose. Returns `undefined` for an unsupported pool type or rule. */
export function placePool({ osds, crush }: CephLayout, pool: CephPool): PoolPlacement | undefined {
  const rule = crush.rules.find(({ name }) => name === pool.crushRule)
  const choice = rule && parseSimpleRule(rule, pool.size)
  if (!choice || !['replicated', 'erasure'].includes(pool.type)) return undefined
  const { root, deviceClass, domainType } = choice

  const osdsByName = new Map(osds.map((osd) => [`osd.${osd.id}`, osd]))
  const bucketsByName = new Map(crush.buckets.map((bucket) => [bucket.name, bucket]))
  /** Walks the CRUSH tree from `name`. `outerDomain` is the enclosing failure domain, once we are inside one. */
  function listOsdsBelow(name: string, outerDomain: string | undefined): PlacedOsd[] {
    const bucket = bucketsByName.get(name)
    // A name without a bucket is an OSD. With the domain type `osd`, each OSD is its own failure domain.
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

/**
 * Matches the rules that Proxmox and `ceph osd crush rule create-*` write, with one root and one choice for all copies.
 * Example: `take default class ssd;chooseleaf firstn 0 type host;emit`.
 */
const simpleRulePattern =
  /^take (?<root>\S+)(?: class (?<deviceClass>\S+))?;(?<choose>choose|chooseleaf) (?:firstn|indep) (?<count>\d+) type (?<domainType>\S+);emit$/

function parseSimpleRule({ steps }: CrushRule, poolSize: number): SimpleRule | undefined {
  // Skip steps such as `set_choose_tries`, which only tune how often CRUSH retries.
  const placingSteps = steps.filter((step) => !step.startsWith('set_'))
  const { root, deviceClass, choose, count, domainType } = simpleRulePattern.exec(placingSteps.join(';'))?.groups ?? {}
  if (root === undefined || domainType === undefined) return undefined

  // `chooseleaf` picks an OSD inside each bucket, while `choose` only picks items of the given type.
  const endsAtOsds = choose === 'chooseleaf' || domainType === 'osd'
  // A count of 0 means as many as the pool's size.
  const placesAllCopies = count === '0' || Number(count) >= poolSize
  return endsAtOsds && placesAllCopies ? { root, deviceClass, domainType } : undefined
}
