/** The texts of the `guest-delete` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { find: 'Check it once more', delete: 'Delete it', check: 'Check that it is gone' },
    done: '{guest} deleted',
    strings: { left: '{guest} is still on {node}' },
    errors: {
      'changed-since': {
        says: '{name} ({vmid}) was changed after this was confirmed, so it was not deleted.',
        hint: 'vm delete {vmid}',
      },
      'still-running': { says: '{name} ({vmid}) is running, so it was not deleted.', hint: 'vm stop {vmid}' },
      'still-there': {
        says: 'The task succeeded, but the cluster still lists {name} ({vmid}).',
        hint: 'vm show {vmid}',
      },
    },
  },
  es: {
    steps: { find: 'Comprobar el estado', delete: 'Eliminar', check: 'Comprobar que ya no existe' },
    done: 'Se eliminó {guest}',
    strings: { left: '{guest} sigue en {node}' },
    errors: {
      'changed-since': '{name} ({vmid}) cambió después de la confirmación, así que no se eliminó.',
      'still-running': '{name} ({vmid}) está en ejecución, así que no se eliminó.',
      'still-there': 'La tarea terminó bien, pero el clúster todavía muestra {name} ({vmid}).',
    },
  },
})
