/** The texts, phrases and examples of `ha set`. */
import { failbackErrors } from '../../src/cluster/ha/own-failback.ts'
import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Change the HA settings of a guest, or clear its HA state "error"',
    act: 'Change HA of [a guest]',
    aliases: [],
    args: {
      guest: 'Name or VMID',
      state: 'started, stopped (recovered but not started), disabled, ignored',
      restart: 'How often HA retries a failed start on the same node',
      relocate: 'How many other nodes HA tries after that',
      failback: 'From Proxmox VE 9: migrate it back when its preferred node is online again',
      group: 'Name of an HA group, or none',
      comment: 'Comment; none removes it',
    },
    strings: {
      title: 'Change the HA settings of {guest}',
      running: 'Changing the HA settings of {guest}',
      out: 'This clears the state "error". When its state is "disabled": ha set {vmid} state:started',
    },
    errors: failbackErrors.en,
  },
  es: {
    summary: 'Cambiar los ajustes de HA de un guest, o quitar su estado «error» de HA',
    act: 'Cambiar HA de [un guest]',
    aliases: ['ajustar'],
    args: {
      guest: 'Nombre o VMID',
      state: 'started, stopped (se recupera, pero no se inicia), disabled, ignored',
      restart: 'Cuántas veces HA reintenta en el mismo nodo un inicio que falló',
      relocate: 'Cuántos otros nodos prueba HA después',
      failback: 'Desde Proxmox VE 9: vuelve a su nodo preferido cuando está otra vez en línea',
      group: 'Nombre de un grupo de HA, o none',
      comment: 'Comentario; none lo quita',
    },
    strings: {
      title: 'Cambiar los ajustes de HA de {guest}',
      running: 'Cambiando los ajustes de HA de {guest}',
      out: 'Esto quita el estado «error». Cuando su estado sea «disabled»: ha set {vmid} state:started',
    },
    errors: failbackErrors.es,
  },
})

export const phrases: Phrases = {
  en: [
    ['(clear|fix|reset) the ha error of {guest}', 'state:disabled'],
    ['(remove|exclude) {guest} from {group}', 'from:{group} group:none'],
    ['(remove|exclude) {guest} from its group', 'group:none'],
  ],
  es: [],
  fillers: { en: 'keep, ha', es: 'siga, mantenla' },
}

export const examples: Example[] = [
  { input: 'ha set ha1 restart:3', plans: 'ha-config' },
  { input: 'ha set ha1 group:ha-rule', plans: 'ha-config' },
  { input: 'ha set ha1', refuses: 'ha-nothing-to-change' },
  { input: 'ha set db1 state:stopped', refuses: 'ha-not-under' },
]
