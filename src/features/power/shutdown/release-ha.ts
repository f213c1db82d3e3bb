/**
 * Prepares Proxmox HA for a cluster shutdown. Otherwise HA would restart the guests that we stop, and fence (reset) the
 * nodes that lose quorum as the others leave.
 *
 * 1. We set the guests' HA resources to `ignored`, so that we can stop them directly.
 * 2. We disarm HA, which closes the nodes' watchdogs. HA stays armed if Proxmox doesn't report an arming state, or if
 *    the datacenter's shutdown policy needs it. On battery, failing to disarm is only a warning, since the shutdown
 *    must continue.
 *
 * The job stores HA's original state, so that after a crash it doesn't think that an admin disarmed HA. Changes that
 * `cluster start` must undo go into the shutdown record before we send them, and a change is skipped if the cluster
 * already shows it.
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
 * The state of HA before a shutdown, which determines what we do with it:
 *
 * - `unused`: HA has no resources.
 * - `armed`: HA is armed, and we can disarm it.
 * - `ignoring`: HA is already disarmed with the mode `ignore`.
 * - `frozen`: HA is disarmed with the mode `freeze`. It then drops shutdown requests for its guests, so they would be
 *   killed along with their node.
 * - `stops-guests`: HA has to stay armed, and itself stops any guests that we can't set to `ignored`.
 * - `must-be-armed`: HA would have to stay armed, but is disarmed.
 */
export type HaCase = 'unused' | 'armed' | 'ignoring' | 'frozen' | 'stops-guests' | 'must-be-armed'

/**
 * How to shut down the guests that HA still manages. `with-node` means that HA isn't accepting requests, so they only
 * stop when their node shuts down.
 */
export type HaRoute = 'direct' | 'through-ha' | 'with-node'

interface ReleasedHa {
  route: HaRoute
  warnings: string[]
}

/** Disarming can be slow: it waits for every node's HA service, and for guests being fenced, recovered or moved. */
const disarmTimeoutMs = { mains: 300_000, battery: 60_000 }
const intervalMs = 500
/** How long we wait for one round of HA, which takes 10 seconds. */
const roundTimeoutMs = 15_000
const maxStalledRounds = 4
/** We give up after this many failed writes in a row, since trying the rest would only waste time. */
const maxConsecutiveFailures = 3

/**
 * The numbers under which the `ha` step stores its parts. Don't change them, because running jobs have stored results
 * under them. A change to a resource uses its VMID as the number.
 */
const iterations = { arm: 3, disarm: 4, ignoreGuests: 5 }

/**
 * Determines the state of HA from its status entries.
 * @param policy the datacenter's `shutdown_policy`
 */
export function classifyHaForShutdown(entries: readonly HaEntry[], policy: string | undefined): HaCase {
  // Without resources, there may not even be an HA manager to accept a command.
  if (!entries.some(({ type }) => type === 'service')) return 'unused'

  const { state, mode } = findArming(entries)
  if (state === 'unknown') return 'stops-guests'

  // With these policies, a node that shuts down reopens its watchdog and waits for HA to take over its guests. If HA is
  // disarmed, it waits forever.
  const waitsForHa = policy === 'freeze' || policy === 'migrate'
  if (waitsForHa) return mode === undefined ? 'stops-guests' : 'must-be-armed'

  if (mode === undefined) return 'armed'
  return mode === 'ignore' ? 'ignoring' : 'frozen'
}

/** Throws a `UserError` if someone has disarmed HA in a way that would harm guests or nodes during a shutdown. */
export function refuseHarmfulDisarm(haCase: HaCase): asserts haCase is Exclude<HaCase, 'frozen' | 'must-be-armed'> {
  if (haCase === 'frozen') throw shutdownError('ha-frozen')
  if (haCase === 'must-be-armed') throw shutdownError('ha-must-be-armed')
}

/**
 * Prepares HA, and returns how its guests can be shut down afterwards.
 * @throws UserError if HA can't be prepared. On battery, a harmful state is corrected and a failure to disarm is a
 *   warning.
 */
export async function releaseHa(shutdown: ShutdownJob): Promise<ReleasedHa> {
  const { proxmox, step, translate } = shutdown.context
  const haCase = await step.run('ha', () => readHaCase(shutdown), 'state')
  if (haCase === 'unused') return { route: 'direct', warnings: [] }
  if (haCase === 'no-quorum') return { route: 'with-node', warnings: [translate('haWithoutQuorum')] }
  if (!shutdown.battery) refuseHarmfulDisarm(haCase)

  if (shouldIgnoreGuests(shutdown, haCase)) await step.run('ha', () => ignoreGuests(shutdown), iterations.ignoreGuests)

  try {
    return await settleArming(shutdown, haCase)
  } catch (error) {
    if (!shutdown.battery || !isFailedCall(error)) throw error

    const entries = await observe(proxmox.haStatus())
    const isIgnoring = entries.isKnown && findArming(entries.value).mode === 'ignore'
    // We can only stop HA's guests directly if HA is at least switching to `ignore`. Otherwise they go down with their
    // node.
    return { route: isIgnoring ? 'direct' : 'with-node', warnings: [translate('haNotDisarmed')] }
  }
}

async function readHaCase({ context: { proxmox } }: ShutdownJob): Promise<HaCase | 'no-quorum'> {
  const [entries, { shutdownPolicy }] = await Promise.all([proxmox.haStatus(), proxmox.clusterOptions()])
  const haCase = classifyHaForShutdown(entries, shutdownPolicy)
  const lacksQuorum = entries.some(({ quorate }) => quorate === false)
  return haCase !== 'unused' && lacksQuorum ? 'no-quorum' : haCase
}

/** Returns whether to set the guests to `ignored`. We don't if HA stays disarmed, as it then wouldn't drop them. */
function shouldIgnoreGuests({ record }: ShutdownJob, haCase: HaCase): boolean {
  // If we disarmed HA in an earlier shutdown, an interrupted start may be about to arm it.
  if (haCase === 'ignoring') return record.haChange === 'disarmed'
  return haCase !== 'frozen'
}

/** Brings HA into the arming state that the shutdown needs, and waits for it to catch up. */
async function settleArming(shutdown: ShutdownJob, haCase: Exclude<HaCase, 'unused'>): Promise<ReleasedHa> {
  const { translate } = shutdown.context
  switch (haCase) {
    case 'armed':
      // No need to wait first: HA drops the ignored guests before it reads this request, so the watchdogs close
      // immediately.
      await disarm(shutdown)
      await waitUntilDisarmed(shutdown)
      return { route: 'direct', warnings: [] }

    case 'ignoring':
      await waitUntilDisarmed(shutdown)
      return { route: 'direct', warnings: [] }

    case 'frozen':
      // Arm HA first. While disarmed, it would ignore a request to disarm with the other mode.
      await arm(shutdown)
      await disarm(shutdown)
      await waitUntilDisarmed(shutdown)
      return { route: 'direct', warnings: [translate('haUnfrozen')] }

    case 'stops-guests':
      await waitUntilGuestsDropped(shutdown)
      return { route: 'through-ha', warnings: [] }

    case 'must-be-armed':
      await arm(shutdown)
      await waitUntilGuestsDropped(shutdown)
      return { route: 'through-ha', warnings: [translate('haArmed')] }
  }
}

/**
 * Sets the `started` HA resources to `ignored`. We leave the others alone: they don't keep a watchdog open, one in the
 * `error` state rejects the change, and a booting node would start an ignored guest with `onboot` that HA was meant to
 * keep off.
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

  // Send the writes one at a time. They all take the same cluster lock, so concurrency wouldn't help.
  let failureCount = 0
  for (const sid of sids) {
    try {
      await context.step.change(
        'ha',
        buildStateChange(context, { sid, from: 'started', to: 'ignored' }),
        vmidOfSid(sid),
      )
      failureCount = 0
    } catch (error) {
      if (!isFailedCall(error)) throw error
      if (++failureCount >= maxConsecutiveFailures) return
    }
  }
}

/** Returns the VMID of Quorum's own guest if it must stay under HA, because without `onboot` nothing else starts it. */
async function findSparedVmid({ context, record }: ShutdownJob): Promise<number | undefined> {
  const place = context.power.findOwnPlace(context.job.cluster)
  const guest = record.guests.find(({ vmid }) => place.kind === 'guest' && vmid === place.vmid)
  if (!guest?.isHaManaged) return undefined

  const config = await bestEffort(context.proxmox.guestConfig(guest), 'in doubt HA keeps the guest')
  return config?.onboot === '1' ? undefined : guest.vmid
}

async function arm(shutdown: ShutdownJob): Promise<void> {
  const { proxmox, step } = shutdown.context
  await step.change('ha', armEffect(proxmox), iterations.arm)
}

/** Asks HA to disarm. HA processes requests in order, so this can directly follow a request to arm it. */
async function disarm(shutdown: ShutdownJob): Promise<void> {
  const { proxmox, step } = shutdown.context
  shutdown.record.haChange = 'disarmed'
  await shutdown.save()
  await step.change('ha', disarmEffect(proxmox, 'ignore'), iterations.disarm)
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

/** Waits until HA has dropped the ignored guests, or it would restart them after they shut down. */
function waitUntilGuestsDropped(shutdown: ShutdownJob): Promise<void> {
  // A resource only has a `crmState` while the HA manager is still tracking it.
  return waitForHa(shutdown, ({ requestState, crmState }) => requestState === 'ignored' && crmState !== undefined)
}

/**
 * Waits until HA has registered that its guests have stopped, which can take two rounds. A node that loses quorum while
 * HA still considers one of its guests active would reset.
 */
export function waitUntilHaRests(shutdown: ShutdownJob): Promise<void> {
  return waitForHa(shutdown, ({ crmState }) => crmState === 'request_stop')
}

/**
 * Waits until no HA resource matches `isPending`. Gives up without an error if their number stops falling or the
 * battery is nearly empty. The order of the nodes then takes into account whatever HA still holds.
 */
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
