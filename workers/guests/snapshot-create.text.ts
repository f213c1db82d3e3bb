/** The texts of the `snapshot-create` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { find: 'Find its node', take: 'Take the snapshot', check: 'Check the snapshot' },
    done: '{guest}: snapshot {snapshot} taken',
  },
  es: {
    steps: { find: 'Buscar su nodo', take: 'Tomar el snapshot', check: 'Comprobar el snapshot' },
    done: '{guest}: snapshot {snapshot} creado',
  },
})
