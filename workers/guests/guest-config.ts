/**
 * Changes a guest's configuration, for commands such as `vm disk add` and `vm nic remove`, and reports whether each
 * change is already in effect. For `vm set`, it can also move the guest to another pool.
 *
 * On a running guest, Proxmox applies some changes immediately and keeps others pending until the next restart.
 * Cloud-init settings also need a restart. We send the digest (hash) of the configuration that the command saw, so
 * Proxmox rejects the request if someone has changed anything since.
 *
 * After a crash, the job first compares the configuration with the requested values, and sends nothing if they all
 * match. It does the same for the pool.
 */
import { type ConfigChange, ConfigPayload, hasChange, paramsOfChanges } from '../../src/cluster/guests/config-change.ts'
import { isCloudInitKey } from '../../src/cluster/guests/create/cloud-init.ts'
import { listNamingLocks } from '../../src/cluster/guests/create/namesakes.ts'
import { describeLeftCopies } from '../../src/cluster/guests/disks/left-disks.ts'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import {
  configPermissions,
  listGuestLocks,
  locateGuest,
  rebootButtons,
  waitUntilListed,
} from '../../src/cluster/guests/guest-job.ts'
import { checkPool, moveToPool, poolPermissions } from '../../src/cluster/guests/settings/pool.ts'
import { UserError } from '../../src/core/errors.ts'
import { findGuest } from '../../src/core/guests/find.ts'
import { defineWorker, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import type { GuestRef } from '../../src/proxmox/port.ts'
import { text } from './guest-config.text.ts'

/** Matches the configuration keys of disks and container mount points, such as `scsi0` or `mp1`. */
const diskKeyPattern = /^(?:scsi|virtio|sata|ide|efidisk|tpmstate|mp)\d+$/

/** Returns the change that renames the guest, if any. The key is `name` for VMs and `hostname` for containers. */
const findRename = (changes: readonly ConfigChange[]): ConfigChange | undefined =>
  changes.find(({ key }) => key === 'name' || key === 'hostname')

type Context = RunContext<ConfigPayload, typeof text.en>

export default defineWorker({
  payload: ConfigPayload,
  permissions: [...configPermissions, ...poolPermissions, { path: '/vms/{vmid}', privileges: ['VM.Config.Cloudinit'] }],
  locks(payload) {
    const name = findRename(payload.changes)?.value
    return name === undefined ? listGuestLocks(payload) : listNamingLocks({ ...payload, name })
  },
  text,
  steps: ['find', 'pool', 'change', 'check'],
  async run(context) {
    const { payload, proxmox, step } = context
    const { changes, digest, poolMove } = payload
    const guest = await locateGuest(context)

    // Change the pool first, so that nothing has changed if the token lacks the privilege for it.
    if (poolMove) await moveToPool(context, poolMove)
    if (changes.length > 0)
      await step.change('change', {
        call: `PUT /nodes/{node}/${guest.kind}/{vmid}/config`,
        id: String(guest.vmid),
        isDone: async () => !(await findMissingChange(context, guest)),
        send: () => proxmox.updateGuest(guest, { ...paramsOfChanges(changes), digest }),
      })

    return step.verify('check', () => checkChanges(context, guest))
  },
  /**
   * Lists the changes that a failed job did make. Proxmox keeps a change even if it couldn't apply it to the running
   * guest.
   */
  async leftovers({ payload, proxmox, job, translate }) {
    const guest = findGuest((await proxmox.resources()).guests, String(payload.vmid), job.cluster)
    const [config, pending] = await Promise.all([proxmox.guestConfig(guest), proxmox.pendingChanges(guest)])

    const descriptions = payload.changes
      .filter((setting) => hasChange(config, setting))
      .map(({ key, label, after }) =>
        translate(pending.some((entry) => entry.key === key) ? 'pending' : 'live', { change: `${label}: ${after}` }),
      )

    // A failed disk change may have created a volume without attaching it.
    const mayHaveAllocated = payload.changes.some(
      (setting) => diskKeyPattern.test(setting.key) && !hasChange(config, setting),
    )
    return mayHaveAllocated ? [...descriptions, ...(await describeLeftCopies({ payload, proxmox, job }))] : descriptions
  },
})

/** Throws unless the changes were saved. For a running guest, also reports which of them only apply after a reboot. */
async function checkChanges(context: Context, guest: GuestRef): Promise<OutcomeWith<'guest'>> {
  const { payload, proxmox, translate, strings } = context
  const { changes } = payload

  const [missing, pending, { status }] = await Promise.all([
    findMissingChange(context, guest),
    proxmox.pendingChanges(guest),
    proxmox.guestState(guest),
  ])
  if (missing) throw new UserError('not-there-after', { what: `${missing.label}: ${missing.after}` })

  if (payload.poolMove) await checkPool(context, payload.poolMove)

  const rename = findRename(changes)
  // The cluster's guest list lags behind, so wait for the new name to appear before the user's next command.
  if (rename) await waitUntilListed(context, ({ name }) => name === rename.after)

  const values = { guest: guestTitle(payload) }
  if (status === 'stopped') return { values }

  const isPending = ({ key }: ConfigChange) => isCloudInitKey(key) || pending.some((entry) => entry.key === key)
  return {
    values,
    fields: changes.map((setting) => ({
      name: setting.label,
      value: translate(isPending(setting) ? 'pending' : 'live', { change: `${setting.before} → ${setting.after}` }),
    })),
    actions: changes.some(isPending) ? rebootButtons(guest.vmid, strings) : [],
  }
}

async function findMissingChange({ payload, proxmox }: Context, guest: GuestRef): Promise<ConfigChange | undefined> {
  const config = await proxmox.guestConfig(guest)
  return payload.changes.find((setting) => !hasChange(config, setting))
}
