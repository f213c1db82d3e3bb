/** The `vm resume` command, which resumes a paused VM. `powerCommand` holds the logic shared by all power commands. */
import { powerCommand } from '../../src/cluster/guests/power-command.ts'
import guestPower from '../../workers/guests/guest-power.ts'

export default powerCommand(guestPower, {
  action: 'resume',
  aliases: { es: ['reanudar'] },
  risk: 'changes',
  text: {
    en: {
      summary: 'Resume a paused VM',
      act: 'Resume [a VM]',
      title: 'Resume {guest}',
      running: 'Resuming {guest}',
      warning: 'Its clock was paused too, and is wrong until its system synchronizes it.',
      click: 'Click "Resume" at the top right',
    },
    es: {
      summary: 'Reanudar una VM en pausa',
      act: 'Reanudar [una VM]',
      title: 'Reanudar {guest}',
      running: 'Reanudando {guest}',
      warning: 'Su reloj también estuvo en pausa y atrasa hasta que su sistema lo sincronice.',
      click: 'Clic en «Resume», arriba a la derecha',
    },
  },
  phrases: {
    en: ['(resume|continue) {guest}'],
    es: ['reanudar {guest}'],
  },
  examples: [
    { input: 'vm resume web1', refuses: 'already-running' },
    { input: 'vm resume db1', refuses: 'not-running' },
  ],
})
