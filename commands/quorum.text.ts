/** The texts, phrases and examples of `quorum`. */

import type { Example, Phrases } from '../src/core/command.ts'
import { defineTexts } from '../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Who votes in the cluster, and how many more nodes it can lose',
    act: 'Show the votes',
    args: {},
    strings: {
      lone: '{node} is not in a cluster',
      loneText: 'It needs no quorum. If it fails, no other node takes over its guests.',
      explained:
        'A cluster needs more than half of all votes. Without them, running guests keep running, but nothing can be started, moved or changed, and nodes that run HA guests reset themselves after 60 s.',
      cluster: 'Cluster',
      offline: 'Offline',
      two: 'With two nodes, the cluster loses quorum when one fails. A QDevice adds a third vote. If you have one, start corosync-qdevice on both nodes. Otherwise: pvecm qdevice setup ADDRESS',
      even: 'With an even number of votes, a split into two equal halves leaves both without quorum. A QDevice prevents that. If you have one, start corosync-qdevice on each node. Otherwise: pvecm qdevice setup ADDRESS',
      unequal:
        'The nodes have unequal votes ({nodes}), so one failure or a split of the network can cost quorum. Give each node one vote: in /etc/pve/corosync.conf, set quorum_votes to 1 and raise config_version.',
      votesUnread: 'The votes in corosync.conf cannot be read. This assumes one vote for each node.',
    },
  },
  es: {
    summary: 'Quién vota en el clúster y cuántos nodos más puede perder',
    act: 'Ver los votos',
    args: {},
    strings: {
      lone: '{node} no está en un clúster',
      loneText: 'No necesita quórum. Si falla, ningún otro nodo toma sus guests.',
      explained:
        'Un clúster necesita más de la mitad de todos los votos. Sin ellos, lo que está en ejecución sigue, pero nada se puede iniciar, migrar ni cambiar, y los nodos con guests en HA se reinician solos a los 60 s.',
      cluster: 'Clúster',
      offline: 'Fuera de línea',
      two: 'Con dos nodos, el clúster pierde el quórum cuando uno falla. Un QDevice agrega un tercer voto. Si ya tienes uno, inicia corosync-qdevice en ambos nodos. Si no: pvecm qdevice setup ADDRESS',
      even: 'Con un número par de votos, si el clúster se divide en dos mitades iguales, ninguna tiene quórum. Un QDevice lo evita. Si ya tienes uno, inicia corosync-qdevice en cada nodo. Si no: pvecm qdevice setup ADDRESS',
      unequal:
        'Los nodos tienen votos desiguales ({nodes}), así que una falla o una división de la red puede costar el quórum. Dale un voto a cada nodo: en /etc/pve/corosync.conf, pon quorum_votes en 1 y aumenta config_version.',
      votesUnread: 'No se pueden leer los votos de corosync.conf. Se supone un voto por nodo.',
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(do we have|we lost|is the cluster) quorum',
    'pvecm (|status)',
    'how many nodes can (we lose|fail)',
    '(qdevice|split brain)',
  ],
  es: ['tenemos quórum', 'cuántos nodos podemos perder'],
}

export const examples: Example[] = [{ input: 'quorum', answers: true }]
