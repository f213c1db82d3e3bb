/** The texts and examples of `ha prefer`. */

import type { Example } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Create or change a node affinity rule: the nodes that guests prefer, by priority',
    act: 'Set preferred nodes',
    aliases: [],
    args: {
      name: 'Name of the rule, such as grupoHA',
      order: 'Nodes with their priority: pve1:3 pve2:2 pve3:1',
      guests: 'Guests managed by HA to add to the rule: 100,101',
      strict: 'true: never run them on other nodes, even if none of these is online',
      failback: 'Before Proxmox VE 9: migrate guests back when their preferred node is online again',
    },
    strings: {
      title: 'Save node affinity rule {rule}: {nodes}',
      running: 'Saving node affinity rule {rule}: {nodes}',
      draftSaved: 'Node affinity rule {rule} saved as a draft: {nodes}',
      draftNext: 'Proxmox VE 9 accepts no rule without guests. To add the first one: ha add GUEST prefer:{rule}',
      isDraft: 'It has no guests, so it stays a draft in Quorum until the first one is added.',
      moves: 'HA migrates its guests to the node with the highest priority that is online, live where possible.',
    },
    errors: {
      'failback-of-guest': {
        says: 'From Proxmox VE 9 failback is a setting of each guest.',
        hint: 'ha set GUEST failback:{failback}',
      },
      'is-a-bond': { says: '{rule} is the name of a rule that keeps guests together or apart.', hint: 'ha rules' },
    },
  },
  es: {
    summary: 'Crear o cambiar una regla de afinidad de nodos: los nodos preferidos, por prioridad',
    act: 'Elegir nodos preferidos',
    aliases: ['preferir'],
    args: {
      name: 'Nombre de la regla, como grupoHA',
      order: 'Nodos con su prioridad: pve1:3 pve2:2 pve3:1',
      guests: 'Guests con HA que se agregan a la regla: 100,101',
      strict: 'true: nunca en otros nodos, aunque ninguno de estos esté en línea',
      failback: 'Antes de Proxmox VE 9: los guests vuelven a su nodo preferido cuando está en línea',
    },
    strings: {
      title: 'Guardar la regla de afinidad de nodos {rule}: {nodes}',
      running: 'Guardando la regla de afinidad de nodos {rule}: {nodes}',
      draftSaved: 'Regla de afinidad de nodos {rule} guardada como borrador: {nodes}',
      draftNext: 'Proxmox VE 9 no acepta reglas sin guests. Para agregar el primero: ha add GUEST prefer:{rule}',
      isDraft: 'No tiene guests, así que queda como borrador en Quorum hasta que se agregue el primero.',
      moves: 'HA migra sus guests al nodo en línea con la prioridad más alta, en caliente si es posible.',
    },
    errors: {
      'failback-of-guest': 'Desde Proxmox VE 9 el failback es un ajuste de cada guest.',
      'is-a-bond': '{rule} es el nombre de una regla que mantiene guests juntos o separados.',
    },
  },
})

export const examples: Example[] = [
  { input: 'ha prefer grupoHA pve1:3 pve2:2 pve3:1', answers: true },
  { input: 'ha prefer grupoHA pve1:3 pve2:2 guests:ha1', plans: 'ha-config' },
  { input: 'ha prefer grupoHA pve1:3 pve2:2 failback:false', refuses: 'failback-of-guest' },
  { input: 'ha prefer grupoHA pve1:high', refuses: 'ha-bad-nodes' },
  { input: 'ha prefer grupoHA pve9', refuses: 'ha-unknown-node' },
]
