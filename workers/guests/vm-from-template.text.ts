/** The texts of the `vm-from-template` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: {
      find: 'Find the template',
      choose: 'Choose a VMID',
      clone: 'Clone the disks',
      check: 'Check the new VM',
      configure: 'Apply the settings',
      resize: 'Grow the disk',
      start: 'Start it',
      address: 'Wait for its IP address',
    },
    done: '{guest} created on {node}',
  },
  es: {
    steps: {
      find: 'Buscar la plantilla',
      choose: 'Elegir un VMID',
      clone: 'Clonar los discos',
      check: 'Comprobar la VM nueva',
      configure: 'Aplicar los ajustes',
      resize: 'Ampliar el disco',
      start: 'Iniciar',
      address: 'Esperar su dirección IP',
    },
    done: '{guest} creada en {node}',
  },
})
