/** The texts of the `restore-test-cleanup` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { stop: 'Stop it', delete: 'Delete the copy' },
    done: 'The copy {vmid} of a restore test no longer exists',
    strings: { otherGuest: 'VMID {vmid} is no longer the copy of a restore test, and was not touched' },
  },
  es: {
    steps: { stop: 'Detenerla', delete: 'Eliminar la copia' },
    done: 'La copia {vmid} de una prueba de restauración ya no existe',
    strings: { otherGuest: 'El VMID {vmid} ya no es la copia de una prueba de restauración, y no se tocó' },
  },
})
