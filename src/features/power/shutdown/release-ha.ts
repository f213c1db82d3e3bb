/** Keeps HA from starting guests again, and from fencing the nodes that lose quorum on the way. */
import { vmidOfSid } from '../../../cluster/guests/ha-state.ts'
import { armEffect, disarmEffect, findArming, isDisarmedWith, readArming } from '../../../cluster/ha/arming.ts'
import { Refused } from '../../../core/errors.ts'
import { observe } from '../../../core/evidence/observed.ts'
import type { HaEntry } from '../../../proxmox/port.ts'
import { isFailedCall, type ShutdownJob } from './shutdown-job.ts'

/**
 * What becomes of HA in a shutdown. `ignoring`: it is disarmed with `ignore` already. `frozen`: it is disarmed with `freeze`, which
 * drops the shutdown of its guests, so that they are killed with their node. `stops-guests`: it stays armed, and is asked to stop
 * its guests. `must-be-armed`: it would have to do that, and is disarmed.
 */
export type HaCase = 'unused' | 'armed' | 'ignoring' | 'frozen' | 'stops-guests' | 'must-be-armed'

/** How the guests of HA are shut down. `with-node`: HA takes no requests, so only the shutdown of their node can stop them. */
export type HaRoute = 'direct' | 'through-ha' | 'with-node'

/** Disarming waits for the HA service of every node, and while a guest is being fenced, recovered or moved. */
const disarmsWithinMs = { mains: 300_000, battery: 60_000 }
const everyMs = 500

/** @param policy the `shutdown_policy` of the datacenter */
export function judgeHa(entries: readonly HaEntry[], policy: string | undefined): HaCase {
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

/** @throws Refused if somebody has disarmed HA in a way that would harm its guests or nodes */
export function refuseHarmfulDisarm(found: HaCase): asserts found is Exclude<HaCase, 'frozen' | 'must-be-armed'> {
  if (found === 'frozen') throw new Refused('ha-frozen')
  if (found === 'must-be-armed') throw new Refused('ha-must-be-armed')
}

/** @throws Refused if HA cannot be made ready, but never on battery */
export async function releaseHa(shutdown: ShutdownJob): Promise<{ route: HaRoute; warnings: string[] }> {
  const { proxmox, step, change, say } = shutdown.context
  const readCase = async () => {
    const [entries, { shutdownPolicy }] = await Promise.all([proxmox.haStatus(), proxmox.clusterOptions()])
    const found = judgeHa(entries, shutdownPolicy)
    const lacksQuorum = entries.some(({ quorate }) => quorate === false)
    return found !== 'unused' && lacksQuorum ? 'no-quorum' : found
  }

  const found = await step('ha', readCase, 2)
  if (found === 'unused') return { route: 'direct', warnings: [] }
  if (found === 'stops-guests') return { route: 'through-ha', warnings: [] }
  if (found === 'no-quorum') return { route: 'with-node', warnings: [say('haWithoutQuorum')] }
  if (!shutdown.battery) refuseHarmfulDisarm(found)

  try {
    // A disarmed HA ignores a request for the other mode.
    if (found === 'frozen' || found === 'must-be-armed') await change('ha', armEffect(proxmox), 3)
    if (found === 'must-be-armed') return { route: 'through-ha', warnings: [say('haArmed')] }

    if (found !== 'ignoring') await disarm(shutdown)
    await waitUntilDisarmed(shutdown)
    return { route: 'direct', warnings: found === 'frozen' ? [say('haUnfrozen')] : [] }
  } catch (error) {
    if (!shutdown.battery || !isFailedCall(error)) throw error

    const entries = await observe(proxmox.haStatus())
    const isIgnoring = entries.isKnown && findArming(entries.value).mode === 'ignore'
    return { route: isIgnoring ? 'direct' : 'with-node', warnings: [say('haNotDisarmed')] }
  }
}

/** HA takes requests in their order, so this may follow one to arm it at once. */
async function disarm(shutdown: ShutdownJob): Promise<void> {
  const { proxmox, change } = shutdown.context
  shutdown.record.haChange = 'disarmed'
  await shutdown.save()
  await change('ha', disarmEffect(proxmox, 'ignore'), 4)
}

async function waitUntilDisarmed(shutdown: ShutdownJob): Promise<void> {
  const { proxmox, until } = shutdown.context
  const beganAtMs = Date.now()

  const check = async () => {
    await shutdown.refresh()
    if (shutdown.battery && Date.now() - beganAtMs > disarmsWithinMs.battery) return 'late'

    return isDisarmedWith('ignore', await readArming(proxmox)) ? 'disarmed' : undefined
  }
  const result = await until(check, { everyMs, withinMs: disarmsWithinMs.mains })
  if (result !== 'disarmed') throw new Refused('ha-not-disarmed')
}

/**
 * A node that loses quorum resets itself while HA still counts one of its guests as active. HA notes a stop up to two rounds after
 * the guest is off.
 */
export async function waitUntilHaRests(shutdown: ShutdownJob): Promise<string[]> {
  const { proxmox, until, say } = shutdown.context
  const stopped = shutdown.record.guests.filter(({ stoppedAtSeconds }) => stoppedAtSeconds !== undefined)
  const stoppedVmids = new Set(stopped.map(({ vmid }) => vmid))

  const check = async () => {
    const entries = await proxmox.haStatus()
    const isStopping = entries.some(
      ({ sid = '', crmState }) => crmState === 'request_stop' && stoppedVmids.has(vmidOfSid(sid)),
    )
    return isStopping ? undefined : 'rests'
  }
  const result = await until(check, { everyMs, withinMs: disarmsWithinMs.battery }).catch((error: unknown) => {
    if (!isFailedCall(error)) throw error
  })
  return result === 'rests' ? [] : [say('haStillActive')]
}
