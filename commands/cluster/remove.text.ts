/** The texts, phrases and examples of `cluster remove`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Remove a node from the cluster that will never come back',
    act: 'Remove a node',
    aliases: [],
    args: {
      node: 'A node that is offline and has no guests',
      unplugged: 'yes: its power and network cables are unplugged',
      replication: 'delete: also delete the replication jobs to this node',
    },
    strings: {
      title: 'Remove {node} from cluster {cluster}',
      seen: 'Seen offline by',
      votes: 'Remaining votes',
      password: "Needs root's password",
      enteredPassword: 'The requester enters that of a remaining node, outside the chat. Quorum does not keep it.',
      storedPassword: 'The root worker uses its own, or asks the requester outside the chat.',
      forGood:
        'This cannot be undone. {node} must be reinstalled before it is started on this network again, else it would disturb the cluster.',
      two: 'Two votes remain: if one node fails, quorum is lost.',
      storages: 'These storages are only for {node} and stay in the configuration: {storages}',
      replication: 'These replication jobs are deleted: {jobs}. Their snapshots stay on the source nodes.',
      drain: 'The drain of {node} ends, and failback is enabled again for: {ids}',
      schedules: 'These drill schedules end: {ids}',
      noClicks: 'Not available in the web interface.',
    },
    errors: {
      'not-unplugged': {
        says: '{node} must not start again by accident. Unplug its power and network cables first.',
        hint: 'cluster remove {node} unplugged:yes   # when that is done',
      },
    },
  },
  es: {
    summary: 'Quitar del clúster un nodo que nunca volverá',
    act: 'Quitar un nodo',
    aliases: ['quitar'],
    args: {
      node: 'Un nodo que está fuera de línea y no tiene guests',
      unplugged: 'yes: sus cables de corriente y de red están desconectados',
      replication: 'delete: borrar también los trabajos de replicación hacia este nodo',
    },
    strings: {
      title: 'Quitar {node} del clúster {cluster}',
      seen: 'Lo ven fuera de línea',
      votes: 'Votos restantes',
      password: 'Necesita la contraseña de root',
      enteredPassword: 'Quien lo solicita ingresa la de un nodo restante, fuera del chat. Quorum no la conserva.',
      storedPassword: 'El worker root usa la suya, o la pide fuera del chat a quien lo solicita.',
      forGood:
        'Esto no se puede deshacer. {node} se debe reinstalar antes de encenderlo otra vez en esta red; si no, perturbaría el clúster.',
      two: 'Quedan dos votos: si falla un nodo, se pierde el quórum.',
      storages: 'Estos almacenamientos son solo para {node} y quedan en la configuración: {storages}',
      replication: 'Se borran estos trabajos de replicación: {jobs}. Sus snapshots quedan en los nodos de origen.',
      drain: 'Termina el vaciado de {node}, y el failback se activa otra vez para: {ids}',
      schedules: 'Terminan estas programaciones de simulacros: {ids}',
      noClicks: 'No está disponible en la interfaz web.',
    },
    errors: {
      'not-unplugged': {
        says: '{node} no debe encenderse por accidente. Desconecta antes sus cables de corriente y de red.',
        hint: 'cluster remove {node} unplugged:yes   # cuando esté hecho',
      },
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(remove|remove from the cluster) {node}',
    'remove a (|dead|broken) node (|from the cluster)',
    '(|pvecm) delnode {node}',
  ],
  es: ['(quitar|sacar) {node} del clúster', 'sacar un nodo del clúster'],
}

export const examples: Example[] = [
  { input: 'cluster remove pve3 unplugged:yes', refuses: 'leave-online' },
  { input: 'cluster remove pve3 unplugged:yes replication:delete', refuses: 'leave-online' },
  { input: 'cluster remove pve3 unplugged:no', refuses: 'not-unplugged' },
  { input: 'cluster remove pve3', asks: true },
]
