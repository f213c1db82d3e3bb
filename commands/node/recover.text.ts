/** The texts, phrases and examples of `node recover`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Show what to do when a node stays dead',
    act: 'If [a node] stays down',
    aliases: [],
    args: { node: 'The node that has failed' },
    strings: {
      title: 'If node {node} stays down',
      online: 'Node {node} is not offline: nothing to recover',
      network: 'Repair the network first',
      networkText:
        '{node} still answers Quorum: it is cut off from the cluster, not dead. Check its cable, the switch and the corosync service. Go on only if that fails.',
      off: 'Make sure that it is off',
      offText:
        'Unplug the power of {nodes}. A node that is only cut off still writes to the disks of its guests, and a second copy of a guest destroys its data.',
      quorum: 'Restore quorum',
      quorumText:
        'Nothing can start without quorum. If no other node can return, lower the expected votes: cluster expect',
      ha: 'Let HA recover its guests',
      haText:
        'Guests managed by HA that are still on {node}: {guests}. HA needs quorum and 2 to 4 minutes. See: ha status',
      stuck: 'Help the guests that HA cannot restart',
      guests: 'Move the guests without HA',
      localGuestsText: 'Their disks are local and not replicated, so they need a backup: backup list',
      guestsText: 'Those with local disks need a backup. For those with shared or replicated disks: node rescue {node}',
      remove: 'Repair or remove the node',
      removeText:
        'A repaired node rejoins when it boots. If it never returns, once it has no guests: cluster remove {node}',
      removeLaterText:
        'A repaired node rejoins when it boots. Remove no node until most nodes are back: that ends the lowered votes, and with them the quorum.',
    },
  },
  es: {
    summary: 'Mostrar qué hacer cuando un nodo no vuelve',
    act: 'Si [un nodo] sigue caído',
    aliases: ['recuperar'],
    args: { node: 'El nodo que falló' },
    strings: {
      title: 'Si el nodo {node} no vuelve',
      online: 'El nodo {node} no está fuera de línea: nada que recuperar',
      network: 'Primero repara la red',
      networkText:
        '{node} todavía responde a Quorum: está encendido, pero separado del clúster. Revisa su cable, el switch y el servicio corosync. Sigue solo si eso no funciona.',
      off: 'Asegúrate de que está apagado',
      offText:
        'Desconecta la energía de {nodes}. Un nodo que solo perdió la red sigue escribiendo en los discos de sus guests, y una segunda copia de un guest destruye sus datos.',
      quorum: 'Recuperar el quórum',
      quorumText:
        'Sin quórum nada puede iniciar. Si ningún otro nodo puede volver, baja los votos esperados: cluster expect',
      ha: 'Deja que HA recupere sus guests',
      haText: 'Guests con HA que siguen en {node}: {guests}. HA necesita quórum y de 2 a 4 minutos. Mira: ha status',
      stuck: 'Atiende los guests que HA no puede reiniciar',
      guests: 'Mover los guests sin HA',
      localGuestsText: 'Sus discos son locales y no tienen réplica, así que necesitan un respaldo: backup list',
      guestsText:
        'Los que tienen discos locales necesitan un respaldo. Para los de discos compartidos o replicados: node rescue {node}',
      remove: 'Reparar o quitar el nodo',
      removeText:
        'Un nodo reparado vuelve al clúster al arrancar. Si no va a volver, cuando ya no tenga guests: cluster remove {node}',
      removeLaterText:
        'Un nodo reparado vuelve al clúster al arrancar. No quites ningún nodo hasta que vuelva la mayoría: eso anula los votos reducidos, y con ellos el quórum.',
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(recover|fix) {node}',
    'what do I do if {node} stays dead',
    "{node} (is dead for good|won't come back for good)",
  ],
  es: ['recuperar {node}'],
}

export const examples: Example[] = [
  { input: 'node recover pve3', answers: true },
  { input: 'node recover pve9', refuses: 'unknown-node' },
]
