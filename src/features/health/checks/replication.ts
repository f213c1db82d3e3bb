/**
 * Health check that finds replication jobs that are failing, late or disabled.
 *
 * Proxmox replicates a guest's ZFS disks to another node on a schedule. After a node failure the guest starts from that
 * replica, so everything written since the last successful run is lost.
 *
 * Listing a node's replication runs takes a cluster-wide lock, even if there are none, and without quorum the node
 * waits 10 seconds for that lock. So we only query nodes that have replicated guests, and only while there is quorum.
 */
import { guestTitle } from '../../../cluster/guests/guest.ts'
import { isReplicationLate } from '../../../cluster/guests/start-facts.ts'
import { quote } from '../../../core/observed.ts'
import { type Check, defineFindingKind, findingWithFix } from '../check.ts'
import { CannotJudge, unknown } from '../unknown.ts'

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
  async checkNode({ proxmox, resources, guestsOn, nowSeconds, readReplicationPlans }, node) {
    const replicatedVmids = new Set((await readReplicationPlans()).map(({ guest }) => guest))
    if (!guestsOn(node).some(({ vmid }) => replicatedVmids.has(vmid))) return []
    if ((await proxmox.clusterStatus()).cluster?.quorate === false) throw new CannotJudge(unknown('no-quorum', node))

    const runs = await proxmox.replicationRuns(node)
    return runs.flatMap((run) => {
      const { vmid, target, error, lastSyncSeconds: atSeconds } = run
      const guest = resources.guests.find((candidate) => candidate.vmid === vmid)
      if (!guest) return []

      const subject = `${vmid}/${target}`
      const values = { guest: guestTitle(guest), name: guest.name, node, target, error: quote(error), atSeconds }
      const fix = `vm replicate ${vmid} ${target}`

      if (run.isDisabled) return findingWithFix(disabled, subject, values, `${fix} enable:true`)
      if (run.hasFailed) return findingWithFix(failed, subject, values, fix)
      return isReplicationLate(run, nowSeconds) ? findingWithFix(late, subject, values, fix) : []
    })
  },
}
