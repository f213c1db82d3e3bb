/** The texts of the `cluster-expect` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { check: 'Check the dead nodes', wait: 'Wait for you to run the line in the thread' },
    done: 'The cluster has quorum again: {online} online',
    strings: {
      temporary:
        'This lasts until corosync restarts or reloads its configuration. Until most nodes are back, do not add or remove a node or edit corosync.conf: quorum would be lost again, and a node with HA guests would reset itself.',
      returning:
        'A node that returns takes over the lowered number. Power on repaired nodes one at a time, with their network connected.',
      next: 'Next steps for {node}',
    },
    errors: {
      'still-no-quorum': { says: 'The cluster still has no quorum after 15 minutes.', hint: 'cluster expect' },
      'votes-changed': { says: '{node} is back, so the line is outdated. Do not run it.', hint: 'quorum' },
    },
  },
  es: {
    steps: { check: 'Revisar los nodos caídos', wait: 'Esperar a que ejecutes la línea del hilo' },
    done: 'El clúster tiene quórum otra vez: {online} en línea',
    strings: {
      temporary:
        'Esto dura hasta que corosync se reinicie o recargue su configuración. Hasta que vuelva la mayoría de los nodos, no agregues ni quites nodos ni edites corosync.conf: se perdería otra vez el quórum, y un nodo con guests en HA se reiniciaría solo.',
      returning:
        'Un nodo que vuelve adopta el número reducido. Enciende los nodos reparados de uno en uno, con su red conectada.',
      next: 'Siguientes pasos para {node}',
    },
    errors: {
      'still-no-quorum': 'El clúster sigue sin quórum después de 15 minutos.',
      'votes-changed': '{node} volvió, así que la línea ya no sirve. No la ejecutes.',
    },
  },
})
