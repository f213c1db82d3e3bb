/**
 * Rejects the `failback:` argument of `ha add` and `ha set` on clusters before Proxmox VE 9, where failback is a
 * setting of the HA group rather than of each guest.
 */
import { createErrorFactory } from '../../core/errors.ts'
import { defineTexts } from '../../core/language.ts'
import type { NodeGroup } from './groups.ts'

export const failbackErrors = defineTexts({
  en: {
    'ha-no-failback': {
      says: 'Until all nodes run Proxmox VE 9, failback is a setting of the HA group.',
      hint: 'ha group set {group} failback:{failback}',
    },
  },
  es: {
    'ha-no-failback': 'Hasta que todos los nodos tengan Proxmox VE 9, el failback es un ajuste del grupo de HA.',
  },
})

const failbackError = createErrorFactory(failbackErrors.en)

/**
 * Always throws, with a hint that suggests the command to change the group's failback instead.
 * @throws UserError `ha-no-failback`
 */
export function refuseOwnFailback(group: NodeGroup | undefined, { failback }: { failback: boolean }): never {
  throw failbackError('ha-no-failback', { group: group?.name ?? 'GROUP', failback: String(failback) })
}
