/**
 * Prepares Proxmox HA for a cluster shutdown. HA would otherwise restart guests that stop, and fence (reset) the nodes
 * that lose quorum as the others leave.
 *
 * The guests' HA resources are set to `ignored`, so that they can be stopped directly. Then HA is disarmed, which
 * closes the nodes' watchdogs. It stays armed if Proxmox reports no arming state, or if the datacenter's shutdown
 * policy needs it. On battery, a failure to disarm is only a warning, since the shutdown must go on.
 *
 * HA's original condition is stored as a step, so after a crash the job does not mistake its own disarming for an
 * admin's. Each change enters the shutdown record before it is sent, and is skipped if the cluster shows it already.
 */
import { vmidOfSid } from '../../../cluster/guests/ha-state.ts'
import { armEffect, disarmEffect, findArming, isDisarmedWith, readArming } from '../../../cluster/ha/arming.ts'
import { bestEffort, observe } from '../../../core/observed.ts'
import { steadyNow } from '../../../core/time.ts'
import type { HaEntry } from '../../../proxmox/port.ts'
import { isLastMinute } from './battery.ts'
import { buildStateChange, readHaStates } from './ha-states.ts'
import { isFailedCall, type ShutdownJob } from './shutdown-job.ts'
import { shutdownError } from './texts.ts'

/**
 * What becomes of HA in a shutdown. `ignoring`: it is disarmed with `ignore` already. `frozen`: it is disarmed with `freeze`, which
 * drops the shutdown of its guests, so that they are killed with their node. `stops-guests`: it stays armed, and stops those guests
 * that it cannot be made to ignore. `must-be-armed`: it would have to stay armed, and is disarmed.
 */
export type HaCase = 'unused' | 'armed' | 'ignoring' | 'frozen' | 'stops-guests' | 'must-be-armed'

/** How the guests that HA does not ignore are shut down. `with-node`: HA takes no requests, so only their node's shutdown stops them. */
export type HaRoute = 'direct' | 'through-ha' | 'with-node'

/** Disarming waits for the HA service of every node, and while a guest is being fenced, recovered or moved. */
const disarmTimeoutMs = { mains: 300_000, battery: 60_000 }
const intervalMs = 500
/** HA works in rounds of 10 s. */
const roundTimeoutMs = 15_000
const maxStalledRounds = 4
/** After so many failed writes in a row, the others would only cost time. */
const maxConsecutiveFailures = 3

/** Iterations of the step `ha`, which running jobs have stored. The change of a resource uses its VMID. */
const iterations = { readCase: 2, arm: 3, disarm: 4, ignoreGuests: 5 }

/** @param policy the `shutdown_policy` of the datacenter */
export function classifyHaForShutdown(entries: readonly HaEntry[], policy: string | undefined): HaCase {
  // Without resources there may be no manager that would take a command.
  if (!entries.some(({ type }) => type === 'service')) return 'unused'

  const { state, mode } = findArming(entries)
  if (state === 'unknown') return 'stops-guests'

  // With these policies a node that shuts down takes its watchdog again, and waits for ever for a disarmed HA to take its guests.
  const waitsForHa = policy === 'freeze' || policy === 'migrate'
  if (waitsForHa) return mode === undefined ? 'stops-guests' : 'must-be-armed'

  if (mode === undefined) return 'armed'
  return mode === 'ignore' ? 'ignoring' : 'frozen'
}

/** @throws UserError if somebody has disarmed HA in a way that would harm its guests or nodes */
export function refuseHarmfulDisarm(haCase: HaCase): asserts haCase is Exclude<HaCase, 'frozen' | 'must-be-armed'> {
  if (haCase === 'frozen') throw shutdownError('ha-frozen')
  if (haCase === 'must-be-armed') throw shutdownError('ha-must-be-armed')
}

/** @throws UserError if HA cannot be made ready, but never on battery */
export async function releaseHa(shutdown: ShutdownJob): Promise<{ route: HaRoute; warnings: string[] }> {
  const { proxmox, runStep, applyOnce, translate } = shutdown.context
  const readCase = async () => {
    const [entries, { shutdownPolicy }] = await Promise.all([proxmox.haStatus(), proxmox.clusterOptions()])
    const haCase = classifyHaForShutdown(entries, shutdownPolicy)
    const lacksQuorum = entries.some(({ quorate }) => quorate === false)
    return haCase !== 'unused' && lacksQuorum ? 'no-quorum' : haCase
  }

  const haCase = await runStep('ha', readCase, iterations.readCase)
  if (haCase === 'unused') return { route: 'direct', warnings: [] }
  if (haCase === 'no-quorum') return { route: 'with-node', warnings: [translate('haWithoutQuorum')] }
  if (!shutdown.battery) refuseHarmfulDisarm(haCase)

  // A manager that stays disarmed drops no service. An interrupted start may be about to arm it, though.
  const staysDisarmed = haCase === 'frozen' || (haCase === 'ignoring' && shutdown.record.haChange !== 'disarmed')
  if (!staysDisarmed) await runStep('ha', () => ignoreGuests(shutdown), iterations.ignoreGuests)

  try {
    // A disarmed HA ignores a request for the other mode.
    if (haCase === 'frozen' || haCase === 'must-be-armed') await applyOnce('ha', armEffect(proxmox), iterations.arm)
    if (haCase === 'stops-guests' || haCase === 'must-be-armed') {
      // Until then, HA would start a guest again that has shut down.
      await waitForHa(shutdown, ({ requestState, crmState }) => requestState === 'ignored' && crmState !== undefined)
      return { route: 'through-ha', warnings: haCase === 'must-be-armed' ? [translate('haArmed')] : [] }
    }

    // The manager drops the services before it reads this request, which then closes the watchdogs at once.
    if (haCase !== 'ignoring') await disarm(shutdown)
    await waitUntilDisarmed(shutdown)
    return { route: 'direct', warnings: haCase === 'frozen' ? [translate('haUnfrozen')] : [] }
  } catch (error) {
    if (!shutdown.battery || !isFailedCall(error)) throw error

    const entries = await observe(proxmox.haStatus())
    const isIgnoring = entries.isKnown && findArming(entries.value).mode === 'ignore'
    return { route: isIgnoring ? 'direct' : 'with-node', warnings: [translate('haNotDisarmed')] }
  }
}

/**
 * Only resources that are `started` are changed. The others keep no watchdog open, one in `error` refuses the change, and a node
 * that boots would start an ignored guest with `onboot` that HA was to keep off.
 */
async function ignoreGuests(shutdown: ShutdownJob): Promise<void> {
  const { context, record } = shutdown
  const [states, entries, sparedVmid] = await Promise.all([
    readHaStates(context.proxmox),
    context.proxmox.haStatus(),
    findSparedVmid(shutdown),
  ])
  const sidsInError = new Set(entries.filter(({ crmState }) => crmState === 'error').map(({ sid }) => sid))
  const sids = [...states.keys()].filter(
    (sid) => states.get(sid) === 'started' && !sidsInError.has(sid) && vmidOfSid(sid) !== sparedVmid,
  )

  record.ignoredSids = [...new Set([...(record.ignoredSids ?? []), ...sids])]
  await shutdown.save()

  // All writes take the same lock of the cluster, so sending them together would gain nothing.
  let failureCount = 0
  for (const sid of sids) {
    try {
      await context.applyOnce('ha', buildStateChange(context, { sid, from: 'started', to: 'ignored' }), vmidOfSid(sid))
      failureCount = 0
    } catch (error) {
      if (!isFailedCall(error)) throw error
      if (++failureCount >= maxConsecutiveFailures) return
    }
  }
}

/** Without `onboot`, only HA would start Quorum's own guest again. */
async function findSparedVmid({ context, record }: ShutdownJob): Promise<number | undefined> {
  const place = context.power.findOwnPlace(context.job.cluster)
  const guest = record.guests.find(({ vmid }) => place.kind === 'guest' && vmid === place.vmid)
  if (!guest?.isHaManaged) return undefined

  const config = await bestEffort(context.proxmox.guestConfig(guest), 'in doubt HA keeps the guest')
  return config?.onboot === '1' ? undefined : guest.vmid
}

/** HA takes requests in their order, so this may follow one to arm it at once. */
async function disarm(shutdown: ShutdownJob): Promise<void> {
  const { proxmox, applyOnce } = shutdown.context
  shutdown.record.haChange = 'disarmed'
  await shutdown.save()
  await applyOnce('ha', disarmEffect(proxmox, 'ignore'), iterations.disarm)
}

async function waitUntilDisarmed(shutdown: ShutdownJob): Promise<void> {
  const { proxmox, pollUntil } = shutdown.context
  const beganAtMs = steadyNow()

  const check = async () => {
    await shutdown.refresh()
    const batteryAllowsMs = isLastMinute(shutdown.battery) ? roundTimeoutMs : disarmTimeoutMs.battery
    if (shutdown.battery && steadyNow() - beganAtMs > batteryAllowsMs) return 'late'

    return isDisarmedWith('ignore', await readArming(proxmox)) ? 'disarmed' : undefined
  }
  const result = await pollUntil(check, { intervalMs, timeoutMs: disarmTimeoutMs.mains })
  if (result !== 'disarmed') throw shutdownError('ha-not-disarmed')
}

/**
 * A node that loses quorum resets itself while HA still counts one of its guests as active. HA notes a stop up to two rounds after
 * the guest is off.
 */
export function waitUntilHaRests(shutdown: ShutdownJob): Promise<void> {
  return waitForHa(shutdown, ({ crmState }) => crmState === 'request_stop')
}

/** Waits while the pending HA resources become fewer and the battery lasts. What HA still holds then decides the order of the nodes. */
async function waitForHa(shutdown: ShutdownJob, isPending: (entry: HaEntry) => boolean): Promise<void> {
  const { proxmox, pollUntil } = shutdown.context
  let pendingCount = Number.POSITIVE_INFINITY
  let stalledRounds = 0

  const check = async (): Promise<'done' | undefined> => {
    await shutdown.refresh()
    const entries = await observe(proxmox.haStatus())
    if (entries.isKnown) pendingCount = entries.value.filter(isPending).length
    return pendingCount === 0 ? 'done' : undefined
  }

  while (stalledRounds < maxStalledRounds) {
    const earlierCount = pendingCount
    const result = await pollUntil(check, { intervalMs, timeoutMs: roundTimeoutMs })
    if (result === 'done' || isLastMinute(shutdown.battery)) return

    stalledRounds = pendingCount < earlierCount ? 0 : stalledRounds + 1
  }
}
