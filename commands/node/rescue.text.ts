/** The texts, phrases and examples of `node rescue`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Move the guests on shared storage from a dead node to another',
    act: 'Rescue guests of [a node]',
    aliases: [],
    args: {
      node: 'The dead node',
      target: 'The node that takes them. Default: the one with the most free memory',
      guests: 'Only these: 100,101. Default: all without HA',
    },
    strings: {
      title: 'Move guests from the dead node {node} to {target}',
      shared: '→ {target}, disks on {storages}',
      copy: '→ {target}, from a copy on {storages}: what was written since its last sync is lost',
      how: 'How',
      howText:
        'The API cannot do this. You get lines to run as root on {target}. Quorum then checks which guests can start there.',
      risk: 'Confirm only if you have seen that the power of {node} is off. If only its network has failed, its guests still run, and a second copy destroys their data.',
      noDisks: 'Not moved, because {target} sees none of their disks: {guests}. See: backup list {first}',
      disksUnread: 'Not moved: {guests}. Their disks may be on storages that cannot be read: {storages}.',
      more: '{count} more guests can follow afterwards: node rescue {node}',
    },
    errors: {
      'rescue-online': {
        says: 'Node {node} is online, so its guests can migrate normally.',
        hint: '{next}',
      },
      'rescue-no-quorum': { says: 'Without quorum no guest can change its node.', hint: 'node recover {node}' },
      'rescue-nothing': { says: 'Node {node} has no guests without HA.', hint: 'node recover {node}' },
      'rescue-other-guest': { says: '{name} is not on {node}, or HA manages it.', hint: 'why {guest}' },
      'rescue-closed-target': {
        says: 'Every online node is in maintenance mode or not ready for HA. To use one all the same, name it.',
        hint: 'node rescue {node} target:{target}',
      },
      'rescue-no-disks': {
        says: '{target} sees no disk of {guests}. Choose a target that has their storage, or restore them from a backup.',
        hint: 'backup list {first}',
      },
    },
  },
  es: {
    summary: 'Pasar los guests en almacenamiento compartido de un nodo caído a otro',
    act: 'Rescatar guests',
    aliases: ['rescatar'],
    args: {
      node: 'El nodo caído',
      target: 'El nodo que los recibe. Por defecto: el que tiene más memoria libre',
      guests: 'Solo estos: 100,101. Por defecto: todos los que no tienen HA',
    },
    strings: {
      title: 'Pasar guests del nodo caído {node} a {target}',
      shared: '→ {target}, discos en {storages}',
      copy: '→ {target}, desde una copia en {storages}: se pierde lo escrito desde su última sincronización',
      how: 'Cómo',
      howText:
        'La API no puede hacerlo. Recibes líneas para ejecutar como root en {target}. Después Quorum revisa qué guests pueden iniciar allí.',
      risk: 'Confirma solo si viste que {node} no tiene energía. Si solo falla su red, sus guests siguen en ejecución, y una segunda copia destruye sus datos.',
      noDisks: 'Sin mover, porque {target} no ve ninguno de sus discos: {guests}. Mira: backup list {first}',
      disksUnread: 'Sin mover: {guests}. Sus discos pueden estar en almacenamientos que no se pueden leer: {storages}.',
      more: 'Después pueden seguir {count} guests más: node rescue {node}',
    },
    errors: {
      'rescue-online': 'El nodo {node} está en línea, así que sus guests pueden migrar normalmente.',
      'rescue-no-quorum': 'Sin quórum ningún guest puede cambiar de nodo.',
      'rescue-nothing': 'El nodo {node} no tiene guests sin HA.',
      'rescue-other-guest': '{name} no está en {node}, o tiene HA.',
      'rescue-closed-target':
        'Todos los nodos en línea están en modo de mantenimiento o no están listos para HA. Para usar uno de todos modos, indícalo.',
      'rescue-no-disks':
        '{target} no ve ningún disco de {guests}. Elige un destino que tenga su almacenamiento, o restáuralos de un respaldo.',
    },
  },
})

export const phrases: Phrases = {
  en: ['rescue (|the vms of) {node}'],
  es: ['rescatar las máquinas de {node}'],
}

export const examples: Example[] = [{ input: 'node rescue pve1', refuses: 'rescue-online' }]
