/**
 * The `vm reset` command, which resets a VM immediately, without asking its operating system to shut down.
 * `powerCommand` holds the logic shared by all power commands.
 */
import { powerCommand } from '../../src/cluster/guests/power-command.ts'
import guestPower from '../../workers/guests/guest-power.ts'

export default powerCommand(guestPower, {
  action: 'reset',
  aliases: { es: ['resetear'] },
  risk: 'endangers',
  text: {
    en: {
      summary: 'Reset a VM at once, like its reset button',
      act: 'Reset [a VM]',
      title: 'Reset {guest}',
      running: 'Resetting {guest}',
      warning: 'Unsaved data is lost, and pending changes are not applied. To reboot it instead: `vm reboot {vmid}`',
      click: 'Click the arrow next to "Shutdown" at the top right, then "Reset", and confirm',
    },
    es: {
      summary: 'Resetear una VM al instante, como con su botón de reset',
      act: 'Resetear [una VM]',
      title: 'Resetear {guest}',
      running: 'Reseteando {guest}',
      warning:
        'Se pierden los datos sin guardar y no se aplican los cambios pendientes. Para reiniciarla: `vm reboot {vmid}`',
      click: 'Clic en la flecha junto a «Shutdown», arriba a la derecha, luego en «Reset», y confirma',
    },
  },
  phrases: {
    en: ['(reset|hard reset|force reboot) {guest}'],
    es: ['resetear {guest}'],
  },
  examples: [
    { input: 'vm reset web1', plans: 'guest-power' },
    { input: 'vm reset db1', refuses: 'not-running' },
  ],
})
