/**
 * Reads the input for predictions of where guests will run after a node fails or is drained, as in `impact pve2`, and
 * formats the results. The predictions themselves are made in ha/prediction/.
 *
 * The input consists of the HA state, the quorum votes, the cluster's options and the guests' configurations. Each
 * configuration costs a request, so the caller selects the guests that matter. If a configuration can't be read, it is
 * omitted and the prediction for that guest is "unknown".
 */
import { interpolate, interpolateUnchecked } from '../../core/language.ts'
import { type Observed, observe, type Reason } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import type { Values } from '../../core/placeholders.ts'
import type { Strings } from '../../core/ports.ts'
import type { ClusterOptions, ClusterStatus, Guest, GuestConfig, Proxmox } from '../../proxmox/port.ts'
import type { Voters } from '../hosts/quorum.ts'
import { readVoters, readVotersOf } from '../hosts/voters.ts'
import { findStorageFaults } from '../storage/lost-storages.ts'
import { createConfigReader } from './config/config-reader.ts'
import { type CpuFeatures, readCpuFeatures } from './cpu-features.ts'
import { readZfsCaches, type ZfsCaches } from './free-memory.ts'
import { type HaSnapshot, readHa, readHaState, sidOf } from './ha-state.ts'
import { listStoppedByBackup } from './lock-task.ts'
import type { HaObstacle } from './site-advice.ts'
import { readStartFacts, readStartFactsAhead, type StartFacts } from './start-facts.ts'

/** Everything that a prediction needs to know about a cluster. */
export interface PlacementFacts extends StartFacts {
  ha: HaSnapshot
  zfsCaches: ZfsCaches
  status: ClusterStatus
  voters: Voters
  /** Undefined if datacenter.cfg couldn't be read. */
  options?: ClusterOptions
  /** The configurations by VMID, without those that couldn't be read. */
  configs: ReadonlyMap<number, GuestConfig>
  /** The nodes' CPU flags. They are only read if one of `configs` passes the host's CPU through. */
  cpuFeatures?: CpuFeatures
  /** The VMIDs of the guests that a backup has stopped and will start again. */
  stoppedByBackup?: readonly number[]
  /** Only read for the guests whose migration is planned or predicted. */
  migration?: MigrationDetails
}

export interface MigrationDetails {
  /** The configurations of each guest's snapshots, by VMID and then by name. */
  snapshots: ReadonlyMap<number, Observed<ReadonlyMap<string, GuestConfig>>>
  replicationJobs: Observed<readonly { guest: number; target: string; isBeingRemoved: boolean }[]>
  /** The machine types with which VMs run now, by VMID. Only has those whose migration can depend on it. */
  runningMachines: ReadonlyMap<number, string>
}

/**
 * Reads the cluster in about ten requests, plus one for the configuration of each guest that `needsConfig` selects, and
 * up to a few per node, such as for its bridges.
 */
export async function readPlacementFacts(
  proxmox: Proxmox,
  needsConfig: (guest: Guest, isManaged: boolean) => boolean,
  signal: AbortSignal,
): Promise<PlacementFacts> {
  const statePromise = readHaState(proxmox, signal)
  const statusPromise = proxmox.clusterStatus({ signal })
  const optionsPromise = observe(proxmox.clusterOptions({ signal }))
  // Start each read as soon as the one that it depends on has finished.
  const [state, affinities, status, voters, options, guestFacts, zfsCaches, stoppedByBackup] = await Promise.all([
    statePromise,
    proxmox.haAffinities({ signal }),
    statusPromise,
    statusPromise.then((clusterStatus) => readVotersOf(clusterStatus, proxmox, { signal })),
    optionsPromise,
    statePromise.then((ha) => readGuestNeeds(proxmox, ha, needsConfig, { earlierRead: optionsPromise, signal })),
    statePromise.then((ha) => readZfsCaches(proxmox, ha)),
    statePromise.then((ha) => listStoppedByBackup(proxmox, ha.guests, { signal })),
  ])

  const placementFacts: PlacementFacts = {
    ha: { ...state, ...affinities },
    status,
    voters,
    ...guestFacts,
    zfsCaches,
    stoppedByBackup,
  }
  if (options.isKnown) placementFacts.options = options.value
  return placementFacts
}

/** Prefetches data for `readPlacementFacts`, for commands that must first look up their node or guest. */
export function readPlacementAhead(proxmox: Proxmox, signal: AbortSignal): void {
  // Request the settings only after the resource list has arrived, so that the node doesn't get every request at once.
  const readSettings = async (): Promise<void> => {
    readStartFactsAhead(proxmox, await proxmox.resources({ signal }), signal)
    await proxmox.clusterOptions({ signal })
  }
  // `memo` caches responses while a command is planned, so the later reads reuse these requests.
  proxmox.memo?.readAhead(readHa(proxmox, signal), readVoters(proxmox, { signal }), readSettings())
}

/**
 * How many guest configurations to request alongside the cluster-wide data. A node has only three API workers, so the
 * rest wait for `earlierRead`.
 */
const firstConfigCount = 4

/** Reads the selected guests' configurations, and the facts that decide which other nodes they could run on. */
async function readGuestNeeds(
  proxmox: Proxmox,
  ha: HaSnapshot,
  needsConfig: (guest: Guest, isManaged: boolean) => boolean,
  { earlierRead, signal }: { earlierRead: Promise<unknown>; signal: AbortSignal },
): Promise<StartFacts & Pick<PlacementFacts, 'configs' | 'cpuFeatures'>> {
  readStartFactsAhead(proxmox, ha, signal)

  const managedSids = new Set(ha.managed.map(({ sid }) => sid))
  const guests = ha.guests.filter((guest) => needsConfig(guest, managedSids.has(sidOf(guest))))
  const configs = new Map<number, GuestConfig>()
  const readConfig = createConfigReader(proxmox, ha.nodes, { signal })
  await requestEach([...guests.entries()], async ([index, guest]) => {
    if (index >= firstConfigCount) await earlierRead
    const config = await readConfig(guest)
    if (config.isKnown) configs.set(guest.vmid, config.value)
  })

  const [startFacts, cpuFeatures] = await Promise.all([
    readStartFacts(proxmox, [...configs.values()], signal),
    readCpuFeatures(proxmox, ha.nodes, [...configs.values()], signal),
  ])
  return { ...startFacts, configs, cpuFeatures, storageFaults: findStorageFaults(ha) }
}

/**
 * The prediction for one guest, as computed in `ha/prediction/impact.ts`. `outcome` selects the text for what happens
 * to the guest, `code` selects the text for why, and `values` fills in their placeholders.
 */
interface Prediction {
  from: string
  to?: string
  possibleTargets?: readonly string[]
  /** The node that HA later moves the guest back to. */
  home?: string
  outcome: keyof Strings['ha']['impact']['outcomes']
  code: keyof Strings['ha']['impact']['predictions']
  values: Values
  reason?: Reason
  blocksShutdown?: true
  /** What prevents the migration, for the codes `cannot-migrate` and `may-not-migrate`. */
  obstacle?: keyof Strings['hosts']['stays']
  isOwnWithoutHa?: true
  haObstacle?: HaObstacle
  /** Set if the target node may not have enough memory. */
  tight?: true
  needsQdevice?: true
  failbackRisk?: keyof Strings['ha']['impact']['failbackRisks']
  replica?: keyof Strings['ha']['impact']['replicas']
}

/** Returns `pve2`, or `pve2 or pve3` if HA may choose either. Returns an empty string if there is no target. */
export const describeTarget = (
  { to, possibleTargets = [] }: { to?: string | undefined; possibleTargets?: readonly string[] | undefined },
  strings: Strings,
): string => to ?? possibleTargets.join(` ${strings.ha.impact.or} `)

/** Formats a prediction as two texts: what happens to the guest, and why. */
export function describePrediction(prediction: Prediction, strings: Strings): [then: string, why: string] {
  const { outcomes, tight, homeAgain, replicas, failbackRisks, blocksShutdown } = strings.ha.impact
  const to = describeTarget(prediction, strings) || (prediction.values.to ?? '')
  const values = { why: '', ...prediction.values, node: prediction.from, to, home: prediction.home ?? '' }

  const consequences = [interpolate(prediction.blocksShutdown ? blocksShutdown : outcomes[prediction.outcome], values)]
  if (prediction.needsQdevice) consequences.push(strings.ha.impact.needsQdevice)
  if (prediction.home !== undefined) consequences.push(interpolate(homeAgain, values))
  if (prediction.tight) consequences.push(interpolate(tight, values))

  if (prediction.obstacle) values.why = interpolateUnchecked(strings.hosts.stays[prediction.obstacle], values)

  // Interpolate without type checks, because each code has different placeholders and `values` is a plain record.
  const reasons = [interpolateUnchecked(chooseReason(prediction, strings), values)]
  if (prediction.reason) reasons.push(describeUnread(prediction.reason, strings))
  if (prediction.replica) reasons.push(replicas[prediction.replica])
  if (prediction.failbackRisk) reasons.push(interpolate(failbackRisks[prediction.failbackRisk], values))

  return [consequences.join('; '), reasons.join(' ')]
}

/**
 * Selects the message that explains a prediction. `haObstacle` says why adding the guest to HA wouldn't help, and
 * `isOwnWithoutHa` means that Quorum itself runs in this unprotected guest.
 */
function chooseReason({ code, haObstacle, isOwnWithoutHa }: Prediction, strings: Strings): string {
  const { predictions, ownGuest, withoutHa } = strings.ha.impact
  const startsAtBoot = code === 'not-ha-boots'

  if (haObstacle === 'only-node') return startsAtBoot ? withoutHa.boots : withoutHa.staysOff
  if (isOwnWithoutHa) return ownGuest
  if (!haObstacle) return predictions[code]
  return startsAtBoot ? `${withoutHa[haObstacle]} ${withoutHa.boots}` : withoutHa[haObstacle]
}

/** Formats the reason why something is unknown as a complete sentence. */
export function describeUnread({ kind, detail }: Reason, { ha: { outlook } }: Strings): string {
  return interpolate(outlook.reason, { reason: interpolate(outlook.reasons[kind], { detail }) })
}
