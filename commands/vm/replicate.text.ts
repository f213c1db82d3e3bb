/** The texts, phrases and examples of `vm replicate`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Run a replication job now',
    act: 'Replicate [a guest]',
    aliases: [],
    args: {
      guest: 'Name or VMID',
      to: 'The target of the job. Default: the node with the oldest replica',
      enable: 'Enable the job if it is disabled',
    },
    strings: {
      title: 'Replicate {guest} to {target}',
      running: 'Replicating {guest} to {target}',
      click: 'Under "Replication" select the job, then "Schedule now"',
    },
    errors: {
      'no-replication': {
        says: 'Guest {vmid} has no such replication job.',
        hint: 'Add one in the web interface, under "Replication" of the guest.',
      },
      'replication-disabled': {
        says: 'The replication to {target} is disabled.',
        hint: 'vm replicate {vmid} {target} enable:true',
      },
    },
  },
  es: {
    summary: 'Ejecutar ahora un trabajo de replicación',
    act: 'Replicar [un guest]',
    aliases: ['replicar'],
    args: {
      guest: 'Nombre o VMID',
      to: 'El destino del trabajo. Por defecto: el nodo con la réplica más antigua',
      enable: 'Activar el trabajo si está desactivado',
    },
    strings: {
      title: 'Replicar {guest} a {target}',
      running: 'Replicando {guest} a {target}',
      click: 'En «Replicación» selecciona el trabajo y luego «Programar ahora»',
    },
    errors: {
      'no-replication': {
        says: 'El guest {vmid} no tiene ese trabajo de replicación.',
        hint: 'Agrega uno en la interfaz web, en «Replicación» del guest.',
      },
      'replication-disabled': 'La replicación a {target} está desactivada.',
    },
  },
})

export const phrases: Phrases = {
  en: ['replicate {guest}', 'pvesr run'],
  es: ['replicar {guest}'],
}

export const examples: Example[] = [
  { input: 'vm replicate app1', plans: 'guest-replicate' },
  { input: 'vm replicate web1 pve2', refuses: 'no-replication' },
]
