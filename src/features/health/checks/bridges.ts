/**
 * Health check that finds guests whose network card uses a bridge that doesn't exist on their node, such as `net0` on
 * `vmbr1` when the node only has `vmbr0`. We fetch a node's bridges only once, however many guests it has.
 */
import { parseNics } from '../../../cluster/guests/config/nics.ts'
import { guestTitle } from '../../../cluster/guests/guest.ts'
import { readNicsWithoutBridge } from '../../../cluster/guests/missing-bridges.ts'
import { requestEach } from '../../../core/parallel.ts'
import { type Check, defineFindingKind, finding, type Result } from '../check.ts'
import { unknown } from '../unknown.ts'

const bridgeMissing = defineFindingKind({
  id: 'bridge-missing',
  severity: 'warning',
  // The bridge may exist after all, because Proxmox doesn't list bridges created outside /etc/network/interfaces.
  mayBeIntended: true,
  en: {
    says: '{key} of {guest} uses the bridge {bridge}, which is missing on {node}. Without it, {key} has no link and the guest cannot start.',
    advice: 'Create the bridge, or choose another: `/pve node network {node}`',
    saysOfMany: '{count} network cards use a bridge that is missing on their node: {names}. See `/pve node network`',
  },
  es: {
    says: '{key} de {guest} usa el bridge {bridge}, que falta en {node}. Sin él, {key} no tiene enlace y el guest no puede iniciar.',
    advice: 'Crea el bridge, o elige otro: `/pve node network {node}`',
    saysOfMany: '{count} tarjetas de red usan un bridge que falta en su nodo: {names}. Consulta `/pve node network`',
  },
})

export const bridges: Check = {
  id: 'bridges',
  title: { en: 'Bridges', es: 'Bridges' },
  kinds: [bridgeMissing],
  async checkGuests({ proxmox, onlineNodes, signal }, guests) {
    const allNics = guests.flatMap(({ guest, config }) => parseNics(config).map((nic) => ({ ...nic, guest })))

    const results = await requestEach(onlineNodes, async (node): Promise<Result[]> => {
      const nics = allNics.filter(({ guest }) => guest.node === node)
      const reading = await readNicsWithoutBridge(proxmox, node, nics, signal)
      if (!reading.isKnown)
        return nics.map(({ guest }) => unknown(reading.reason.kind, guest.vmid, reading.reason.detail))

      return reading.value.map(({ guest, key, bridge }) => {
        const values = { guest: guestTitle(guest), label: `${guest.name} (${bridge})`, key, bridge, node }
        return finding(bridgeMissing, `${guest.vmid}/${key}`, values)
      })
    })
    return results.flat()
  },
}
