/** The texts of the `node-rescue` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: {
      check: 'Check the dead node',
      wait: 'Wait for you to run the lines in the thread',
      verify: 'Check the guests',
    },
    done: 'Guests moved from {node} to {target}: {movedCount} of {count}',
    strings: {
      ready: 'To start it: {line}',
      readyForHa: 'To start it and have HA manage it again: {line}',
      template: 'template',
      start: 'Start {name}',
      blocked:
        '{guest} may not start on {target}, which lacks {keys}. Remove that, restore a backup, or move it back: `{line}`',
      moved: '{guest} now belongs to {target}.',
      left: 'Not moved: {vmids}. To try again: node rescue {node}',
    },
    errors: {
      'not-rescued': { says: 'No guest has arrived on {target} within 15 minutes.', hint: 'node rescue {node}' },
      'node-returned': { says: 'Node {node} is online again. Do not run the lines.', hint: 'node status {node}' },
    },
  },
  es: {
    steps: {
      check: 'Revisar el nodo caído',
      wait: 'Esperar a que ejecutes las líneas del hilo',
      verify: 'Revisar los guests',
    },
    done: 'Guests que pasaron de {node} a {target}: {movedCount} de {count}',
    strings: {
      ready: 'Para iniciar: {line}',
      readyForHa: 'Para iniciar y que HA vuelva a encargarse: {line}',
      template: 'plantilla',
      start: 'Iniciar {name}',
      blocked:
        '{guest} quizá no inicie en {target}, que no tiene {keys}. Quita eso, restaura un respaldo, o deshaz el cambio: `{line}`',
      moved: '{guest} ahora pertenece a {target}.',
      left: 'Sin mover: {vmids}. Para reintentar: node rescue {node}',
    },
    errors: {
      'not-rescued': 'Ningún guest llegó a {target} en 15 minutos.',
      'node-returned': 'El nodo {node} está otra vez en línea. No ejecutes las líneas.',
    },
  },
})
