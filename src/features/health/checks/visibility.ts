import { findHiddenLists } from '../../../core/evidence/hidden-lists.ts'
import type { Check } from '../check.ts'
import { unknown } from '../unknown.ts'

/** Proxmox leaves what a token may not see out of its lists without an error, so the other checks would find nothing wrong. */
export const visibility: Check = {
  id: 'visibility',
  title: { en: 'Guests and storages hidden from the token', es: 'Guests y almacenamientos ocultos para el token' },
  kinds: [],
  async checkCluster({ proxmox, cluster }) {
    const hidden = findHiddenLists(await proxmox.permissions())
    return hidden.map(({ reason }) => unknown(reason.kind, cluster, reason.detail))
  },
}
