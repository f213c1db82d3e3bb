/**
 * Finds the guests that are off because their last start failed, for the `down` command.
 *
 * We use the task list, which shows this before an incident opens, and for HA guests too. A task can stay in that list
 * for months, so we ignore a failed start once a user has resolved its incident.
 */
import { vmidOfSid } from '../../../cluster/guests/ha-state.ts'
import { findFailedStarts } from '../../../core/evidence/failed-start.ts'
import type { Services } from '../../../core/services.ts'
import type { Proxmox, Task } from '../../../proxmox/port.ts'
import { getTaskError, readStartErrors } from '../../watch/start-errors.ts'
import { isStoppedByHa, type ObservedGuest } from '../affected.ts'
import type { FaultProblem } from './guest-fault.ts'

interface Context {
  proxmox: Proxmox
  services: Pick<Services, 'incidents'>
  cluster: string
  signal: AbortSignal
}

/** Returns the failed starts in the form of incident problems, so that they can be displayed the same way. */
export async function readFailedStarts(
  { proxmox, services, cluster, signal }: Context,
  guests: readonly ObservedGuest[],
  tasks: readonly Task[],
): Promise<FaultProblem[]> {
  const starts = findFailedStarts(tasks)
  const failures = guests
    .filter((observed) => observed.condition === 'stopped' && !isStoppedByHa(observed) && !observed.isTestCopy)
    .flatMap(({ guest, name, node }) => {
      const task = starts.get(vmidOfSid(guest))
      return task?.node === node ? [{ guest, name, task }] : []
    })
  if (failures.length === 0) return []

  const incidents = await services.incidents.list({ cluster })
  const resolvedEntries = incidents.filter(({ resolved }) => resolved?.by).flatMap(({ timeline }) => timeline)
  const dismissedUpids = new Set(resolvedEntries.map(({ event }) => event?.upid))
  const open = failures.filter(({ task }) => !dismissedUpids.has(task.upid))

  const openTasks = open.map(({ task }) => task)
  const errors = await readStartErrors(proxmox, openTasks, {}, { signal })
  return open.map(({ guest, name, task }) => ({
    key: guest,
    kind: 'guest.died',
    at: new Date(task.starttime * 1000).toISOString(),
    node: task.node,
    fault: { guest, name, startError: getTaskError(task, errors) },
  }))
}
