/**
 * Health check that finds guests with a stale lock.
 *
 * While a task works on a guest, Proxmox writes a lock such as `backup` into the guest's configuration and rejects
 * other operations. If the task is killed, the lock can stay behind. We consider a lock stale if no running task could
 * be holding it.
 */
import { guestTitle } from '../../../cluster/guests/guest.ts'
import { findLockTask, readLockTask } from '../../../cluster/guests/lock-task.ts'
import { requestEach } from '../../../core/parallel.ts'
import { type Check, defineFindingKind, type Finding, finding } from '../check.ts'

/** How many guests per node get each double-check, since those cost extra requests. */
const maxConfirmedPerNode = 20

const stale = defineFindingKind({
  id: 'lock-stale',
  severity: 'warning',
  en: {
    says: '{guest} is locked ({lock}), but no task is running for it.',
    button: 'Unlock',
    advice: 'Run `pct unlock {vmid}` on {node}.',
  },
  es: {
    says: '{guest} tiene un bloqueo ({lock}), pero ninguna tarea en ejecución.',
    button: 'Desbloquear',
    advice: 'Ejecuta `pct unlock {vmid}` en {node}.',
  },
})

export const locks: Check = {
  id: 'locks',
  title: { en: 'Locks', es: 'Bloqueos' },
  kinds: [stale],
  async checkNode({ proxmox, guestsOn }, node) {
    // A hibernated VM has the lock `suspended` until it starts.
    const locked = guestsOn(node).filter(({ lock }) => lock && lock !== 'suspended')
    if (locked.length === 0) return []

    const nodeTasks = await proxmox.tasks(node, { source: 'active' })
    const clusterTasks = await proxmox.clusterTasks()
    const tasks = [...nodeTasks, ...clusterTasks]
    // Find the task that holds each lock. `readLockTask` may also fetch a backup's log to see whether it is working on
    // this guest, so the guests over the limit are only matched against the task list.
    const holders = await requestEach(locked.slice(0, maxConfirmedPerNode), (guest) =>
      readLockTask(proxmox, guest, guest.lock!, tasks),
    )
    holders.push(...locked.slice(maxConfirmedPerNode).map((guest) => findLockTask(guest, guest.lock!, tasks)))
    const suspects = locked.filter((_, index) => holders[index] === undefined)

    const findings: Finding[] = []
    for (const [index, guest] of suspects.entries()) {
      const { vmid, name, kind, lock } = guest
      if (lock === undefined) continue

      // Confirm the lock in the configuration, because the guest list still shows it for a few seconds after its task
      // has finished.
      if (index < maxConfirmedPerNode) {
        const config = await proxmox.guestConfig(guest)
        if (config.lock !== lock) continue
      }

      const lockFinding = finding(stale, vmid, { guest: guestTitle(guest), name, vmid, node, lock })
      findings.push(kind === 'qemu' ? { ...lockFinding, fix: `vm unlock ${vmid}` } : lockFinding)
    }
    return findings
  },
}
