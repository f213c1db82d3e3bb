/** The texts, phrases and examples of `ha failback`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Move guests back to where they ran before an incident',
    act: 'Move guests back',
    aliases: [],
    args: {
      incident: 'Default: the latest one whose guests are still on other nodes',
      node: 'Only the guests that ran on this node',
    },
    strings: {
      title: 'Move {count} guests back to {nodes}',
      running: 'Moving {count} guests back to {nodes}',
      awaySince: 'Displaced since',
      restarts: 'Containers cannot migrate live, so these are restarted: {names}.',
      click: 'Select {name} in the tree on the left, click "Migrate", and choose {node}',
      nothing: 'Nothing to move back',
      noneMovable: 'No guest can be moved back',
      noneKnown: 'Quorum knows of no guest that an incident has left on another node.',
      noneOfIncident: 'Incident {incident} has left no guest on another node, or all are back.',
      noneOfNode: 'No incident has left a guest of {node} on another node, or all are back.',
      drained: '{node} is drained. Its guests return with `node undrain {node}`.',
      undrain: 'Undrain {node}',
      moved: 'it was migrated after the failure. To move it anyway: vm migrate {guest} {node}',
      deleted: 'it no longer exists',
      replaced: 'it no longer exists, and another guest has its VMID',
      homeOffline: '{node} is offline',
      homeDrained: '{node} is drained. First: node undrain {node}',
      byItself: 'HA moves it back to {node} by itself',
      bounces: 'HA would move it straight back, because its HA group prefers other nodes to {node}. See: ha groups',
      forbidden: 'its HA group is restricted and does not allow {node}. See: ha groups',
      cpu: 'its CPU type is host, and {node} lacks features of its present CPU',
      apart: 'an affinity rule keeps it apart from {others}, which is on {node}',
      together: 'an affinity rule keeps it together with {others}, which does not return to {node}',
      localDisk: 'it has a disk on local storage. To copy that too: vm migrate {guest} {node} local:true',
    },
    errors: {
      'incident-elsewhere': {
        says: 'Incident {incident} belongs to cluster {other}.',
        hint: 'ha failback {incident} cluster:{other}',
      },
    },
  },
  es: {
    summary: 'Regresar los guests a donde estaban antes de un incidente',
    act: 'Devolver los guests',
    aliases: ['regresar'],
    args: {
      incident: 'Por defecto: el último cuyos guests siguen en otros nodos',
      node: 'Solo los guests que estaban en este nodo',
    },
    strings: {
      title: 'Regresar {count} guests a {nodes}',
      running: 'Regresando {count} guests a {nodes}',
      awaySince: 'Desplazados desde',
      restarts: 'Los contenedores no pueden migrar en vivo, así que estos se reinician: {names}.',
      click: 'Selecciona {name} en el árbol de la izquierda, haz clic en «Migrate» y elige {node}',
      nothing: 'No hay nada que regresar',
      noneMovable: 'No se puede regresar ningún guest',
      noneKnown: 'Quorum no sabe de ningún guest que un incidente haya dejado en otro nodo.',
      noneOfIncident: 'El incidente {incident} no dejó ningún guest en otro nodo, o ya volvieron todos.',
      noneOfNode: 'Ningún incidente dejó un guest de {node} en otro nodo, o ya volvieron todos.',
      drained: '{node} está vaciado. Sus guests vuelven con `node undrain {node}`.',
      undrain: 'Reactivar {node}',
      moved: 'se migró después de la falla. Para moverlo igualmente: vm migrate {guest} {node}',
      deleted: 'ya no existe',
      replaced: 'ya no existe, y otro guest tiene su VMID',
      homeOffline: '{node} está fuera de línea',
      homeDrained: '{node} está vaciado. Primero: node undrain {node}',
      byItself: 'HA lo regresa a {node} por su cuenta',
      bounces:
        'HA lo devolvería enseguida, porque su grupo de HA prefiere otros nodos antes que {node}. Mira: ha groups',
      forbidden: 'su grupo de HA es restringido y no permite {node}. Mira: ha groups',
      cpu: 'su tipo de CPU es host, y a {node} le faltan funciones de su CPU actual',
      apart: 'una regla de afinidad lo mantiene separado de {others}, que está en {node}',
      together: 'una regla de afinidad lo mantiene junto a {others}, que no regresa a {node}',
      localDisk: 'tiene un disco en almacenamiento local. Para copiarlo también: vm migrate {guest} {node} local:true',
    },
    errors: {
      'incident-elsewhere': 'El incidente {incident} es del clúster {other}.',
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(move|put) (everything|the vms|all vms) back',
    '(move|put|return) the vms (|back) to their original (node|nodes)',
    '(move|put) the vms back (where they were|after the incident|after the failover)',
    'move them back (|to {node})',
    '(send|move) the vms (|back) home',
    '(move|bring) the vms back to {node}',
    '{node} is fixed (move|put) its vms back',
    '(failback|fail back|undo the failover) (|the vms|everything)',
  ],
  es: [
    '(regresar|devolver|mover) (las vms|todo) a su (nodo original|lugar)',
    '(regresar|devolver) (las vms|todo)',
    'deshacer el failover',
  ],
}

export const examples: Example[] = [
  { input: 'ha failback', answers: true },
  { input: 'ha failback pve3', answers: true },
  { input: 'ha failback pve9', refuses: 'unknown-node' },
]
