/** The texts and examples of `ha group list`. */

import type { Example } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'List the HA groups with their nodes and guests',
    act: 'List HA groups',
    aliases: [],
    args: {},
    strings: {
      title: 'HA groups of {cluster}: {count}',
      none: 'To create one: ha group create NAME nodes:{nodes}',
      change: 'Change {name}',
      addTo: 'Add a guest to {name}',
      add: 'Add a guest to HA',
      create: 'New group',
      inactive: 'Proxmox does not apply {group}: its rule is disabled or has a conflict. See: ha rules',
    },
  },
  es: {
    summary: 'Listar los grupos de HA con sus nodos y guests',
    act: 'Ver los grupos de HA',
    aliases: ['listar'],
    args: {},
    strings: {
      title: 'Grupos de HA de {cluster}: {count}',
      none: 'Para crear uno: ha group create NAME nodes:{nodes}',
      change: 'Cambiar {name}',
      addTo: 'Agregar un guest a {name}',
      add: 'Agregar un guest a HA',
      create: 'Nuevo grupo',
      inactive: 'Proxmox no aplica {group}: su regla está desactivada o tiene un conflicto. Mira: ha rules',
    },
  },
})

export const examples: Example[] = [{ input: 'ha group list', answers: true }]
