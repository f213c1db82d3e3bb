/** The texts, phrases and examples of `ha add`. */
import { failbackErrors } from '../../src/cluster/ha/own-failback.ts'
import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Add a VM or container to HA',
    act: 'Add [a guest] to HA',
    aliases: [],
    args: {
      guest: 'Name or VMID',
      guests: 'Up to 10 further guests: db1,mail',
      group: 'Name of an HA group: see ha groups',
      restart: 'How often HA retries a failed start on the same node',
      relocate: 'How many other nodes HA tries after that',
      state: 'Requested state: started, stopped (recovered but not started), disabled, ignored',
      failback: 'From Proxmox VE 9: migrate it back when its preferred node is online again',
      comment: 'Comment',
      anyway: 'true: add it although something prevents its start on other nodes',
    },
    strings: {
      title: 'Add {guest} to HA',
      running: 'Adding {guest} to HA',
      onlyJoins: 'It is already managed by HA, so it only joins the group.',
      isMember: 'It is already in this group, and stays as it is.',
    },
    errors: {
      'ha-already': { says: '{name} is already managed by HA.', hint: '{next}' },
      ...failbackErrors.en,
    },
  },
  es: {
    summary: 'Agregar una VM o un contenedor a HA',
    act: 'Agregar [un guest] a HA',
    aliases: ['agregar'],
    args: {
      guest: 'Nombre o VMID',
      guests: 'Hasta 10 guests más: db1,mail',
      group: 'Nombre de un grupo de HA: mira ha groups',
      restart: 'Cuántas veces HA reintenta en el mismo nodo un inicio que falló',
      relocate: 'Cuántos otros nodos prueba HA después',
      state: 'Estado solicitado: started, stopped (se recupera, pero no se inicia), disabled, ignored',
      failback: 'Desde Proxmox VE 9: vuelve a su nodo preferido cuando está otra vez en línea',
      comment: 'Comentario',
      anyway: 'true: agregar aunque algo impida su inicio en otros nodos',
    },
    strings: {
      title: 'Agregar {guest} a HA',
      running: 'Agregando {guest} a HA',
      onlyJoins: 'Ya tiene HA, así que solo se une al grupo.',
      isMember: 'Ya está en este grupo, y no cambia.',
    },
    errors: {
      'ha-already': '{name} ya tiene HA.',
      ...failbackErrors.es,
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(add|put|make|get|join) {guest} (to|in) ha',
    '(enable|turn on|set up|give|set) (ha|failover) for {guest}',
    'protect {guest} (|with ha)',
    '{guest} needs (ha|failover|protection)',
    '(add|put|move|assign|switch|join|protect|I want) {guest} to {group}',
    '(add|put|move|assign) {guest} to the group {group}',
    '(|add a vm) {guest} into {group}',
    '(add|put) a vm to ha',
    '(I want|make|set) {guest} to (restart|start|come back|survive|fail over|move|recover) if its node (dies|fails)',
    '(I want|make) {guest} (to fail over|to survive a node failure)',
    'make sure {guest} (comes back|survives) if its node (dies|fails)',
    ['keep {guest} in ha with no group', 'group:none'],
    ['(I want|make) {guest} to (restart|come back|survive|fail over|recover) if {node} (dies|fails)', 'of:{node}'],
  ],
  es: [
    '(agregar|poner) {guest} en alta disponibilidad',
    'quiero que {guest} (arranque sola|se levante) en otro nodo si (falla|se cae)',
  ],
  fillers: {
    en: 'manage, managed, management, resource, back, belong, go, goes, use, part, both, keep, up, automatically, another, node',
    es: 'bajo, dentro, quede, va, suyo, sola',
  },
}

export const examples: Example[] = [
  { input: 'ha add web1 restart:1 relocate:1 anyway:true', plans: 'ha-config' },
  { input: 'ha add web1 group:ha-rule anyway:true', plans: 'ha-config' },
  { input: 'ha add web1 guests:db1 anyway:true', plans: 'ha-config' },
  { input: 'ha add web1 guests:1,2,3,4,5,6,7,8,9,10,11', refuses: 'ha-too-many-guests' },
  { input: 'ha add web1', refuses: 'ha-local-disk' },
  { input: 'ha add ha1', refuses: 'ha-already' },
  { input: 'ha add 9000', refuses: 'ha-template' },
  { input: 'ha add db1 group:nothing', refuses: 'ha-no-group' },
]
