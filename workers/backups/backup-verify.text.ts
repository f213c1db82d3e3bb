/** The texts of the `backup-verify` worker. */
import { defineTexts } from '../../src/core/language.ts'
import { roomErrors } from '../../src/features/restore-tests/room.ts'

export const text = defineTexts({
  en: {
    steps: {
      prepare: 'Check space and memory',
      choose: 'Choose a VMID',
      create: 'Restore a copy',
      measure: 'Note the restore time',
      isolate: 'Disconnect it from the network',
      start: 'Start it',
      boot: 'Wait for its guest agent',
      save: 'Save the result',
      stop: 'Stop it',
      delete: 'Delete the copy',
    },
    done: 'Backup of {original}: {result}',
    strings: {
      booted: 'restored and booted',
      started: 'started, boot not verified',
      restored: 'restored, not started',
      broken: 'restored, but it does not run',
      copyState: 'The state of the copy after its start: {status}.',
      noAgent: 'It has no guest agent that could confirm the boot.',
      noAnswer: 'Its guest agent did not answer within {seconds} s: {reason}',
      shared: 'It would use the same devices or disks as the original: {keys}.',
      deleted: '{vmid} (the copy was deleted)',
    },
    errors: roomErrors.en,
  },
  es: {
    steps: {
      prepare: 'Comprobar espacio y memoria',
      choose: 'Elegir un VMID',
      create: 'Restaurar una copia',
      measure: 'Anotar el tiempo de restauración',
      isolate: 'Desconectarla de la red',
      start: 'Iniciarla',
      boot: 'Esperar a su guest agent',
      save: 'Guardar el resultado',
      stop: 'Detenerla',
      delete: 'Eliminar la copia',
    },
    done: 'Respaldo de {original}: {result}',
    strings: {
      booted: 'se restauró y arrancó',
      started: 'se inició, arranque sin verificar',
      restored: 'se restauró, no se inició',
      broken: 'restaurado, pero no funciona',
      copyState: 'Estado de la copia tras iniciarla: {status}.',
      noAgent: 'No tiene un guest agent que confirme el arranque.',
      noAnswer: 'Su guest agent no respondió en {seconds} s: {reason}',
      shared: 'Usaría los mismos dispositivos o discos que el original: {keys}.',
      deleted: '{vmid} (la copia se eliminó)',
    },
    errors: roomErrors.es,
  },
})
