/**
 * Health check that finds nodes that need a reboot because a newer kernel is installed than the one they are running.
 *
 * The API doesn't show whether a kernel is pinned, so a node that is pinned to an older kernel is reported too.
 */
import { findPendingKernel } from '../../updates/pending-reboot.ts'
import { type Check, defineFindingKind, findingWithFix } from '../check.ts'

const rebootPending = defineFindingKind({
  id: 'reboot-pending',
  severity: 'warning',
  en: {
    says: '{node} needs a reboot: it runs kernel {running}, and {installed} is installed.',
    button: 'Update and reboot',
  },
  es: {
    says: '{node} necesita un reinicio: usa el kernel {running} y tiene instalado el {installed}.',
    button: 'Actualizar y reiniciar',
  },
})

export const reboots: Check = {
  id: 'reboots',
  title: { en: 'Pending reboots', es: 'Reinicios pendientes' },
  kinds: [rebootPending],
  isSlow: true,
  async checkNode({ proxmox }, node) {
    const { kernel: running } = await proxmox.hostStatus(node)
    const installed = findPendingKernel(running, await proxmox.installedPackages(node))
    if (installed === undefined) return []
    return [findingWithFix(rebootPending, node, { node, running, installed }, `node update ${node}`)]
  },
}
