/**
 * Health check: finds replication jobs that fail, are late or are disabled.
 *
 * Proxmox replicates a guest's ZFS disks to another node on a schedule. After a node failure the guest starts from that
 * replica, so everything written since the last successful run is lost.
 */
import { guestTitle } from '../../../cluster/guests/guest.ts'
import { quote } from '../../../core/observed.ts'
import type { ReplicationRun } from '../../../proxmox/replies/health.ts'
import { type Check, defineFindingKind, findingWithFix } from '../check.ts'

/** A node runs its jobs one after the other, so a job can be a little late. */
const toleratedDelaySeconds = 3600

const failed = defineFindingKind({
  id: 'replication-failed',
  severity: 'critical',
  isPostedElsewhere: true,
  en: { says: 'Replication of {guest} to {target} fails: {error}.', button: 'Replicate' },
  es: { says: 'La replicación de {guest} a {target} falla: {error}.', button: 'Replicar' },
})
const late = defineFindingKind({
  id: 'replication-late',
  severity: 'warning',
  en: { says: 'Replication of {guest} to {target} is late: the replica is from {time}.', button: 'Replicate' },
  es: { says: 'La replicación de {guest} a {target} está atrasada: la réplica es del {time}.', button: 'Replicar' },
})
const disabled = defineFindingKind({
  id: 'replication-disabled',
  severity: 'notice',
  en: {
    says: 'Replication of {guest} to {target} is disabled.',
    button: 'Enable',
  },
  es: {
    says: 'La replicación de {guest} a {target} está desactivada.',
    button: 'Activar',
  },
})

export const replication: Check = {
  id: 'replication',
  title: { en: 'Replication', es: 'Replicación' },
  kinds: [failed, late, disabled],
  async checkNode({ proxmox, resources, nowSeconds }, node) {
    const runs = await proxmox.replicationRuns(node)
    return runs.flatMap((run) => {
      const { vmid, target, error, lastSyncSeconds: atSeconds } = run
      const guest = resources.guests.find((candidate) => candidate.vmid === vmid)
      if (!guest) return []

      const subject = `${vmid}/${target}`
      const values = { guest: guestTitle(guest), name: guest.name, target, error: quote(error), atSeconds }
      const fix = `vm replicate ${vmid} ${target}`

      if (run.isDisabled) return findingWithFix(disabled, subject, values, `${fix} enable:true`)
      if (run.hasFailed) return findingWithFix(failed, subject, values, fix)
      return isLate(run, nowSeconds) ? findingWithFix(late, subject, values, fix) : []
    })
  },
}

/** Proxmox computes the next run from the last attempt, so it lies in the past when the job no longer runs. */
function isLate({ lastSyncSeconds, nextSyncSeconds }: ReplicationRun, nowSeconds: number): boolean {
  return lastSyncSeconds > 0 && nowSeconds - Math.max(lastSyncSeconds, nextSyncSeconds) > toleratedDelaySeconds
}
