/** The texts of the `guest-provision` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: {
      download: 'Download the system',
      choose: 'Choose a VMID',
      create: 'Create it',
      resize: 'Grow the disk',
      start: 'Start it',
      address: 'Wait for its IP address',
    },
    done: '{guest} created on {node}',
    strings: { actualDisk: 'Actual disk size', largerImage: '{size}, the size of its image. A disk cannot shrink.' },
  },
  es: {
    steps: {
      download: 'Descargar el sistema',
      choose: 'Elegir un VMID',
      create: 'Crear',
      resize: 'Ampliar el disco',
      start: 'Iniciar',
      address: 'Esperar su dirección IP',
    },
    done: 'Se creó {guest} en {node}',
    strings: {
      actualDisk: 'Tamaño real del disco',
      largerImage: '{size}, el de su imagen. Un disco no se puede reducir.',
    },
  },
})
