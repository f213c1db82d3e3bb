/**
 * The `ha arm` command, which turns HA back on after it was disarmed. While HA is disarmed, Proxmox neither fences
 * (resets) failed nodes nor recovers their guests. Proxmox only queues the request to arm, so workers/ha/ha-arm.ts
 * waits for the new state. The user has to confirm if HA would then stop or restart a running guest.
 *
 * The command also hands back to HA any guests that `cluster shutdown` set to `ignored` and that are still in that
 * state. This part works even if HA is already armed.
 */

import { z } from 'zod'
import { readHa, refuseWithoutQuorum, vmidOfSid } from '../../src/cluster/guests/ha-state.ts'
import { warnOfArming } from '../../src/cluster/ha/failover/check-arming.ts'
import { type CommonPlanContext, defineCommand, planJob } from '../../src/core/command.ts'
import { pickClockNode } from '../../src/core/evidence/node-liveness.ts'
import { optionalField } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { listLeftIgnored } from '../../src/features/power/left-ignored.ts'
import { isPowerJob } from '../../src/features/power/planned-outage.ts'
import { findGoneGuests } from '../../src/features/power/start/guests.ts'
import type { HaEntry } from '../../src/proxmox/port.ts'
import haArm from '../../workers/ha/ha-arm.ts'
import { examples, phrases, text } from './arm.text.ts'

export default defineCommand({
  role: 'admin',
  risk: 'changes',
  subjects: { changes: ['ha'] },
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  workers: [haArm],
  args: z.object({}),
  text,
  phrases,
  examples,
  async plan({ proxmox, cluster, translate, strings, services, signal, userError }) {
    const { ha } = strings
    const snapshot = await readHa(proxmox, signal)
    const { entries } = snapshot
    refuseWithoutQuorum(snapshot, cluster)

    // Only versions that can disarm HA have a `fencing` entry in their status, so this doubles as the version check.
    const fencing = entries.find(({ type }) => type === 'fencing')
    const state = fencing?.armedState ?? ''
    const isDisarmed = state === 'disarmed' || state === 'disarming'
    const sids = await findSidsToRestore({ proxmox, services, cluster }, entries)
    if (!fencing && sids.length === 0) throw userError('cannot-disarm')
    // `withAlreadyDone` makes this count as success in a pasted block of commands.
    if (!isDisarmed && sids.length === 0) throw userError('is-armed').withAlreadyDone()

    const dangers = isDisarmed ? await warnOfArming({ proxmox, services, strings, signal }, snapshot) : []

    const fields = [
      ...optionalField(ha.labels.ha, isDisarmed && `${state} → armed`),
      ...optionalField(translate('returned'), sids.length > 0 && translate('starts', { count: sids.length })),
    ]
    const shell = sids.map((sid) => `ha-manager set ${sid} --state started`)
    if (isDisarmed) shell.push('ha-manager crm-command arm-ha')

    return planJob(haArm.job(sids.length > 0 ? { to: 'armed', sids } : { to: 'armed' }), {
      title: translate('title'),
      running: translate('running'),
      node: pickClockNode(snapshot),
      fields,
      warnings: isDisarmed ? [...dangers, translate('means')] : [],
      risk: dangers.length > 0 ? 'endangers' : undefined,
      explain: { shell, clicks: [ha.clicks.noClicks] },
      state: { state },
    })
  },
})

/**
 * Returns the HA IDs, such as `vm:100`, of the guests that `cluster shutdown` set to `ignored` and that should now be
 * set to `started` again. Skips guests that have since been deleted or replaced.
 */
async function findSidsToRestore(
  { proxmox, services, cluster }: Pick<CommonPlanContext, 'proxmox' | 'services' | 'cluster'>,
  entries: readonly HaEntry[],
): Promise<string[]> {
  const record = await services.power.readShutdown(cluster)
  const sids = listLeftIgnored(record, entries)
  if (!record || sids.length === 0) return []

  // Leave the guests alone during a shutdown or start of the cluster. HA would restart what the shutdown has stopped,
  // and a start restores the guests itself.
  if ((await services.work.listUnfinished(cluster, isPowerJob)).length > 0) return []

  const goneVmids = await findGoneGuests(proxmox, record)
  return sids.filter((sid) => !goneVmids.has(vmidOfSid(sid)))
}
