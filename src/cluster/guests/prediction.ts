/**
 * The input and the wording of predictions about where guests will run after a node fails or is emptied. The
 * predictions themselves are made in ha/prediction/.
 *
 * The facts are the state of high availability (HA), the votes that decide on quorum, the cluster's options, and the
 * guests' configurations. Each configuration is a request of its own, so the caller selects the guests that matter. One
 * that cannot be read is left out, and its guest is then predicted as unknown.
 */
import { interpolate, interpolateUnchecked } from '../../core/language.ts'
import { observe, type Reason } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import type { Values } from '../../core/placeholders.ts'
import type { Strings } from '../../core/ports.ts'
import type { ClusterOptions, ClusterStatus, Guest, GuestConfig, Proxmox } from '../../proxmox/port.ts'
import type { Voters } from '../hosts/quorum.ts'
import { readVoters, readVotersOf } from '../hosts/voters.ts'
import { findStorageFaults } from '../storage/lost-storages.ts'
import { type CpuFeatures, readCpuFeatures } from './cpu-features.ts'
import { readZfsCaches, type ZfsCaches } from './free-memory.ts'
import { type HaSnapshot, readHa, readHaState, sidOf } from './ha-state.ts'
import { listStoppedByBackup } from './lock-task.ts'
import type { HaObstacle } from './site-advice.ts'
import { readStartFacts, readStartFactsAhead, type StartFacts } from './start-facts.ts'

/** What a prediction needs to know of a cluster. */
export interface PlacementFacts extends StartFacts {
  ha: HaSnapshot
  zfsCaches: ZfsCaches
  status: ClusterStatus
  voters: Voters
  /** Missing if datacenter.cfg cannot be read. */
  options?: ClusterOptions
  /** By VMID. A guest whose configuration cannot be read is missing. */
  configs: ReadonlyMap<number, GuestConfig>
  /** Read only if one of `configs` needs it. */
  cpuFeatures?: CpuFeatures
  /** The VMIDs of the guests that a backup has stopped and will start again. */
  stoppedByBackup?: readonly number[]
}

/** Reads the cluster in ten requests, and the configuration of each guest that `needsConfig` selects in one more. */
export async function readPlacementFacts(
  proxmox: Proxmox,
  needsConfig: (guest: Guest, isManaged: boolean) => boolean,
  signal: AbortSignal,
): Promise<PlacementFacts> {
  const stateReading = readHaState(proxmox, signal)
  const statusReading = proxmox.clusterStatus({ signal })
  const optionsReading = observe(proxmox.clusterOptions({ signal }))
  const [state, affinities, status, voters, options, guestFacts, zfsCaches, stoppedByBackup] = await Promise.all([
    stateReading,
    proxmox.haAffinities({ signal }),
    statusReading,
    statusReading.then((clusterStatus) => readVotersOf(clusterStatus, proxmox, { signal })),
    optionsReading,
    stateReading.then((ha) => readGuestNeeds(proxmox, ha, needsConfig, { earlierRead: optionsReading, signal })),
    stateReading.then((ha) => readZfsCaches(proxmox, ha)),
    stateReading.then((ha) => listStoppedByBackup(proxmox, ha.guests, { signal })),
  ])

  const snapshot: PlacementFacts = {
    ha: { ...state, ...affinities },
    status,
    voters,
    ...guestFacts,
    zfsCaches,
    stoppedByBackup,
  }
  if (options.isKnown) snapshot.options = options.value
  return snapshot
}

/** For a plan that must find its node or guest in the cluster's list before it can call `readPlacementFacts`. */
export function readPlacementAhead(proxmox: Proxmox, signal: AbortSignal): void {
  // The settings follow the list, so that a node does not get all requests at once.
  const readSettings = async (): Promise<void> => {
    readStartFactsAhead(proxmox, await proxmox.resources({ signal }), signal)
    await proxmox.clusterOptions({ signal })
  }
  proxmox.memo?.readAhead(readHa(proxmox, signal), readVoters(proxmox, { signal }), readSettings())
}

/** A node has three API workers, so only this many configurations are requested together with the reads about the cluster. */
const firstConfigCount = 4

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
  await requestEach([...guests.entries()], async ([index, guest]) => {
    if (index >= firstConfigCount) await earlierRead
    const config = await observe(proxmox.guestConfig(guest, { signal }))
    if (config.isKnown) configs.set(guest.vmid, config.value)
  })

  const [startFacts, cpuFeatures] = await Promise.all([
    readStartFacts(proxmox, [...configs.values()], signal),
    readCpuFeatures(proxmox, ha.nodes, [...configs.values()], signal),
  ])
  return { ...startFacts, configs, cpuFeatures, storageFaults: findStorageFaults(ha) }
}

/** What is predicted for one guest, as `ha/prediction/impact.ts` computes it. */
interface Prediction {
  from: string
  to?: string
  possibleTargets?: readonly string[]
  home?: string
  outcome: keyof Strings['ha']['impact']['outcomes']
  code: keyof Strings['ha']['impact']['predictions']
  values: Values
  reason?: Reason
  blocksShutdown?: true
  isOwnWithoutHa?: true
  haObstacle?: HaObstacle
  tight?: true
  needsQdevice?: true
  isByGroup?: true
  failbackRisk?: keyof Strings['ha']['impact']['failbackRisks']
  replica?: keyof Strings['ha']['impact']['replicas']
}

/** `pve2`, or `pve2 or pve3` if HA may choose either. The text is empty if there is no target. */
export const describeTarget = (
  { to, possibleTargets = [] }: { to?: string | undefined; possibleTargets?: readonly string[] | undefined },
  strings: Strings,
): string => to ?? possibleTargets.join(` ${strings.ha.impact.or} `)

/** What happens to the guest, and why. */
export function describePrediction(prediction: Prediction, strings: Strings): [then: string, why: string] {
  const { outcomes, tight, homeAgain, replicas, failbackRisks, blocksShutdown } = strings.ha.impact
  const to = describeTarget(prediction, strings) || (prediction.values.to ?? '')
  const values = { ...prediction.values, node: prediction.from, to, home: prediction.home ?? '' }

  const consequences = [interpolate(prediction.blocksShutdown ? blocksShutdown : outcomes[prediction.outcome], values)]
  if (prediction.needsQdevice) consequences.push(strings.ha.impact.needsQdevice)
  if (prediction.home !== undefined) consequences.push(interpolate(homeAgain, values))
  if (prediction.tight) consequences.push(interpolate(tight, values))

  // Each code has values of its own, which the prediction carries as a plain record.
  const reasons = [interpolateUnchecked(chooseReason(prediction, strings), values)]
  if (prediction.reason) reasons.push(describeUnread(prediction.reason, strings))
  if (prediction.replica) reasons.push(replicas[prediction.replica])
  if (prediction.failbackRisk) reasons.push(interpolate(failbackRisks[prediction.failbackRisk], values))

  return [consequences.join('; '), reasons.join(' ')]
}

function chooseReason({ code, haObstacle, isOwnWithoutHa, isByGroup }: Prediction, strings: Strings): string {
  const { predictions, ownGuest, withoutHa } = strings.ha.impact
  const startsAtBoot = code === 'not-ha-boots'
  const groupPredictions: Partial<Record<typeof code, string>> = isByGroup ? strings.ha.impact.groupPredictions : {}

  if (haObstacle === 'only-node') return startsAtBoot ? withoutHa.boots : withoutHa.staysOff
  if (isOwnWithoutHa) return ownGuest
  if (!haObstacle) return groupPredictions[code] ?? predictions[code]
  return startsAtBoot ? `${withoutHa[haObstacle]} ${withoutHa.boots}` : withoutHa[haObstacle]
}

/** Words why something is unknown, as a sentence of its own. */
export function describeUnread({ kind, detail }: Reason, { ha: { outlook } }: Strings): string {
  return interpolate(outlook.reason, { reason: interpolate(outlook.reasons[kind], { detail }) })
}
