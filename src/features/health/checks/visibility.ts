/**
 * Health check that reports when Quorum's API token can't see all guests or storages.
 *
 * Proxmox silently leaves out of its lists whatever a token isn't allowed to see, so the other checks would find
 * nothing wrong. This check only produces unknown results, never findings.
 */
import { findHiddenLists } from '../../../core/evidence/hidden-lists.ts'
import type { Check } from '../check.ts'
import { unknown } from '../unknown.ts'

export const visibility: Check = {
  id: 'visibility',
  title: { en: 'Guests and storages hidden from the token', es: 'Guests y almacenamientos ocultos para el token' },
  kinds: [],
  async checkCluster({ proxmox, cluster }) {
    const hidden = findHiddenLists(await proxmox.permissions())
    return hidden.map(({ reason }) => unknown(reason.kind, cluster, reason.detail))
  },
}
