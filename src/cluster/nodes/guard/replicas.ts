/**
 * Finds the guests that HA would start from a ZFS replica after their node has gone down. Proxmox doesn't replicate a
 * guest when its node shuts down, so such a guest would lose whatever it has written since the last scheduled run.
 */

import { joinFirstNames } from '../../../core/cards/name-list.ts'
import { listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { interpolate, type Language } from '../../../core/language.ts'
import type { Field } from '../../../core/message.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import { disarmedState, isStartedState, vmidOfSid } from '../../guests/ha-state.ts'
import { readReplicationPlans } from './running-tasks.ts'
import type { StopSituation } from './situation.ts'
import { nodeGuardError, nodeGuardTexts } from './texts.ts'

export interface ReplicatedGuest {
  sid: string
  name: string
  /** Whether HA is meant to keep the guest running. */
  isStarted: boolean
  /** The IDs of its replication jobs to the nodes that stay online, such as `100-0`. */
  jobIds: string[]
  /** Whether one of those jobs is disabled, or failed on its last run. */
  isBroken: boolean
}

/**
 * Returns the node's guests that HA would recover from a replica. That includes stopped guests, because HA moves those
 * too, and they may have stopped after their last replication.
 * @throws if the replication jobs can't be read
 */
export async function readReplicatedGuests(
  proxmox: Proxmox,
  { node, action, entries, guests, voters }: StopSituation,
  options: CallOptions,
): Promise<ReplicatedGuest[]> {
  const upNodes = listUpNodes(voters.members)
  const canRecover = voters.quorate && disarmedState({ entries }) === undefined
  if (action !== 'recover' || !canRecover || !upNodes.includes(node)) return []

  // HA leaves a guest where it is if the guest is `ignored`, `disabled` or in the state `error`.
  const services = entries.filter(
    (entry) => entry.type === 'service' && entry.node === node && entry.crmState !== 'error',
  )
  const recovered = services.filter(
    ({ requestState = '' }) => isStartedState(requestState) || requestState === 'stopped',
  )
  if (recovered.length === 0) return []

  const allPlans = await readReplicationPlans(proxmox, options)
  const plans = allPlans.filter(({ target, isBeingRemoved }) => upNodes.includes(target) && !isBeingRemoved)
  if (plans.length === 0) return []

  const states = new Map((await proxmox.replication(node, options)).map((state) => [state.id, state]))
  return recovered.flatMap(({ sid = '', requestState = '' }) => {
    const vmid = vmidOfSid(sid)
    const jobs = plans.filter(({ guest, target }) => guest === vmid && target !== node)
    if (jobs.length === 0) return []

    return {
      sid,
      name: guests.find((guest) => guest.vmid === vmid)?.name || sid,
      isStarted: isStartedState(requestState),
      jobIds: jobs.map(({ id }) => id),
      isBroken: jobs.some(({ id, isDisabled }) => isDisabled || (states.get(id)?.failCount ?? 0) > 0),
    }
  })
}

/** @throws UserError `replication-broken` if a guest's replica can't be brought up to date */
export function refuseBrokenReplication(node: string, guests: readonly ReplicatedGuest[]): void {
  const broken = guests.find(({ isBroken }) => isBroken)
  if (broken) throw nodeGuardError('replication-broken', { node, name: broken.name, vmid: vmidOfSid(broken.sid) })
}

export const nameReplicatedGuests = (guests: readonly ReplicatedGuest[], language: Language): string =>
  joinFirstNames(
    guests.map(({ name }) => name),
    language,
  )

/** Builds the plan's field about what a graceful stop does for these guests. Returns none if there are no guests. */
export function describeReplication(guests: readonly ReplicatedGuest[], language: Language): Field[] {
  const { strings } = nodeGuardTexts[language]
  const started = guests.filter(({ isStarted }) => isStarted)
  const stopped = guests.filter(({ isStarted }) => !isStarted)

  const sentences: string[] = []
  if (started.length > 0)
    sentences.push(interpolate(strings.replicatesFirst, { guests: nameReplicatedGuests(started, language) }))
  if (stopped.length > 0)
    sentences.push(interpolate(strings.replicatesStopped, { guests: nameReplicatedGuests(stopped, language) }))
  return sentences.length === 0 ? [] : [{ name: strings.replicas, value: sentences.join(' ') }]
}

/** Removes the caveat about lost writes from a prediction, for a stop before which the guard replicates the guest. */
export function withoutLostWrites<Predicted extends { replica?: unknown }>(prediction: Predicted): Predicted {
  const { replica: _, ...rest } = prediction
  return rest as Predicted
}
