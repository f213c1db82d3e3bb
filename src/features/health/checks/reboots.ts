/**
 * Health check: finds nodes on which a newer kernel is installed than the one that runs. It takes effect only with a
 * reboot.
 *
 * The API does not show a pinned kernel, so an older one that is pinned looks like a pending reboot.
 */
import { findPendingKernel } from '../../updates/pending-reboot.ts'
import { type Check, defineFindingKind, findingWithFix } from '../check.ts'

const pending = defineFindingKind({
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
  kinds: [pending],
  isSlow: true,
  async checkNode({ proxmox }, node) {
    const { kernel: running } = await proxmox.hostStatus(node)
    const installed = findPendingKernel(running, await proxmox.installedPackages(node))
    if (installed === undefined) return []
    return [findingWithFix(pending, node, { node, running, installed }, `node update ${node}`)]
  },
}
