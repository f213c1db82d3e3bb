/** The texts of the `vm-cdrom` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { change: 'Change the drive', check: 'Check the drive' },
    done: '{guest}: CD-ROM {drive} {now}',
    strings: {
      drive: 'CD-ROM {drive}',
      isEmpty: 'is empty',
      has: 'has {disc}',
      empty: 'empty',
      bootOrder: 'Boot order',
      afterStart: 'changes with the next start',
      noDrive: 'no drive',
      waits: 'The running VM gets this drive with its next start: vm reboot {vmid}',
      left: '{guest}, drive {drive}: {now}',
    },
    errors: {
      'disc-changed': {
        says: 'Drive {drive} of {name} was changed meanwhile (now: {now}). Nothing was done.',
        hint: 'vm show {vmid}',
      },
    },
  },
  es: {
    steps: { change: 'Cambiar la unidad', check: 'Comprobar la unidad' },
    done: '{guest}: CD-ROM {drive} {now}',
    strings: {
      drive: 'CD-ROM {drive}',
      isEmpty: 'sin disco',
      has: 'con {disc}',
      empty: 'vacía',
      bootOrder: 'Orden de arranque',
      afterStart: 'cambia en el próximo inicio',
      noDrive: 'sin unidad',
      waits: 'La VM en ejecución verá esta unidad en su próximo inicio: vm reboot {vmid}',
      left: '{guest}, unidad {drive}: {now}',
    },
    errors: {
      'disc-changed': 'La unidad {drive} de {name} cambió entretanto (ahora: {now}). No se hizo nada.',
    },
  },
})
