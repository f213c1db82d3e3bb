/** The texts of the `node-network` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: {
      before: 'Check the node',
      note: 'Prepare the change',
      show: 'Show the difference',
      apply: 'Apply it',
      back: 'Wait until the node is back in the cluster',
    },
    done: '{iface} changed on {nodes}',
    strings: {
      diff: '{node}: difference in /etc/network/interfaces',
      pending: 'Node {node} has a pending network change. To discard it: node revert-network {node}',
      saved: 'The change of {iface} is saved on {node} and may be active. It stays after a reboot.',
      undoNew: 'To undo it: `node network {node} {iface} remove:true`',
      undo: 'To undo it, set the earlier values with `node network`: {was}',
      unread: 'The network of {node} is unknown: {reason}',
    },
  },
  es: {
    steps: {
      before: 'Revisar el nodo',
      note: 'Preparar el cambio',
      show: 'Mostrar la diferencia',
      apply: 'Aplicarlo',
      back: 'Esperar a que el nodo vuelva al clúster',
    },
    done: '{iface} cambiada en {nodes}',
    strings: {
      diff: '{node}: diferencia en /etc/network/interfaces',
      pending: 'El nodo {node} tiene un cambio de red pendiente. Para descartarlo: node revert-network {node}',
      saved: 'El cambio de {iface} está guardado en {node} y puede estar activo. Se mantiene tras un reinicio.',
      undoNew: 'Para deshacerlo: `node network {node} {iface} remove:true`',
      undo: 'Para deshacerlo, pon los valores anteriores con `node network`: {was}',
      unread: 'No se conoce la red de {node}: {reason}',
    },
  },
})
