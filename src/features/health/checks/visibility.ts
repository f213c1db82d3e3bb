import { collectionOf } from '../../../cluster/access/rights.ts'
import { reads } from '../../../core/needs.ts'
import type { Check } from '../check.ts'
import { hasPrivilege, unknown } from '../unknown.ts'

/** Proxmox leaves what a token may not see out of its lists without an error, so the other checks would find nothing wrong. */
export const visibility: Check = {
  id: 'visibility',
  title: { en: 'Guests and storages hidden from the token', es: 'Guests y almacenamientos ocultos para el token' },
  kinds: [],
  async checkCluster({ proxmox, cluster }) {
    const permissions = await proxmox.permissions()
    return [reads.guests, reads.storages]
      .filter(({ path, privileges }) => !hasPrivilege(permissions, path, privileges[0]))
      .map(({ path, privileges }) => unknown('privilege', cluster, `${privileges[0]} (${collectionOf(path)})`))
  },
}
