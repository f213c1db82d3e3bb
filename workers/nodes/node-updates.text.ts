/** The texts of the `node-updates` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { refresh: 'Refresh the package lists', list: 'List the updates' },
    done: 'Updates available: {count}',
    strings: {
      unknown: 'unknown',
      atLeast: 'at least {updates}',
      skipped: '{node} is not online and was not checked.',
      none: 'up to date',
      some: '{count}: {names}',
      kernel: '{node} has a new kernel and needs a reboot after the update. This does both: node update {node}',
      failed: '{node} could not refresh its package lists ({reason}). Check its repositories: node check {node}',
      unequal: 'After these updates the nodes would have different versions. Update all of them.',
    },
  },
  es: {
    steps: { refresh: 'Actualizar las listas de paquetes', list: 'Listar las actualizaciones' },
    done: 'Actualizaciones disponibles: {count}',
    strings: {
      unknown: 'no se sabe',
      atLeast: 'al menos {updates}',
      skipped: '{node} no está en línea y no se revisó.',
      none: 'al día',
      some: '{count}: {names}',
      kernel:
        '{node} recibe un kernel nuevo y hay que reiniciarlo después de actualizar. Para hacer ambas cosas: node update {node}',
      failed: '{node} no pudo actualizar sus listas de paquetes ({reason}). Revisa sus repositorios: node check {node}',
      unequal: 'Después de estas actualizaciones los nodos tendrían versiones distintas. Actualízalos todos.',
    },
  },
})
