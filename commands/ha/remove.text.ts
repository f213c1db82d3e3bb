/** The texts, phrases and examples of `ha remove`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Remove a VM or container from HA',
    act: 'Remove [a guest] from HA',
    aliases: [],
    args: { guest: 'Name or VMID', guests: 'Up to 10 further guests: db1,mail' },
    strings: {
      title: 'Remove {guest} from HA',
      running: 'Removing {guest} from HA',
      stays: 'If its node fails, it stays down.',
      allStay: 'If their node fails, they stay down.',
      rule: 'Affinity rule {rule} is deleted too: it would have too few guests left.',
      emptied: 'Proxmox deletes the rule {rule} with its last guest. Quorum keeps it as an empty group.',
      disarmed: 'HA is disarmed and releases no guest until: ha arm',
    },
  },
  es: {
    summary: 'Quitar una VM o un contenedor de HA',
    act: 'Quitar [un guest] de HA',
    aliases: ['quitar'],
    args: { guest: 'Nombre o VMID', guests: 'Hasta 10 guests más: db1,mail' },
    strings: {
      title: 'Quitar {guest} de HA',
      running: 'Quitando {guest} de HA',
      stays: 'Si falla su nodo, deja de funcionar.',
      allStay: 'Si falla su nodo, dejan de funcionar.',
      rule: 'También se elimina la regla de afinidad {rule}: le quedarían muy pocos guests.',
      emptied: 'Proxmox elimina la regla {rule} con su último guest. Quorum la conserva como grupo vacío.',
      disarmed: 'HA está desarmada y no deja de administrar ningún guest hasta: ha arm',
    },
  },
})

export const phrases: Phrases = {
  en: [
    'remove {guest} from ha',
    'take {guest} out of ha',
    '(disable|turn off|stop) ha for {guest}',
    'unprotect {guest}',
    'stop protecting {guest}',
    'ha off for {guest}',
    '(take|get) {guest} (off|out of) ha',
    "{guest} doesn't need (ha|failover)",
    '(remove|disable|turn off) (failover|protection) for {guest}',
    'remove a vm from ha',
  ],
  es: ['(quitar|sacar) {guest} de ha'],
  fillers: { en: 'management, manage, managing, resource, both, keep, running', es: 'del todo, déjala' },
}

export const examples: Example[] = [
  { input: 'ha remove ha1', plans: 'ha-config' },
  { input: 'ha remove ha1 guests:ha2', plans: 'ha-config' },
  { input: 'ha remove web1', refuses: 'ha-not-under' },
]
