/**
 * The `vm reboot` command, which shuts down a VM or container and starts it again on the same node. This also applies
 * its pending configuration changes. `powerCommand` holds the logic shared by all power commands.
 */
import { powerCommand } from '../../src/cluster/guests/power-command.ts'
import { arg } from '../../src/core/values/args.ts'
import guestBulk from '../../workers/guests/guest-bulk.ts'
import guestPower from '../../workers/guests/guest-power.ts'

export default powerCommand(guestPower, {
  action: 'reboot',
  bulk: guestBulk,
  aliases: { es: ['reiniciar'] },
  risk: 'endangers',
  args: { timeout: arg.seconds({ min: 5, max: 3600 }).prefault('60') },
  text: {
    en: {
      summary: 'Reboot a VM or container, which also applies pending changes',
      act: 'Reboot [a guest]',
      args: { timeout: 'Seconds to wait for the shutdown' },
      title: 'Reboot {guest}',
      running: 'Rebooting {guest}',
      click: 'Click the arrow next to "Shutdown" at the top right, then "Reboot", and confirm',
    },
    es: {
      summary: 'Reiniciar una VM o un contenedor, lo que también aplica los cambios pendientes',
      act: 'Reiniciar [un guest]',
      args: { timeout: 'Segundos que se espera el apagado' },
      title: 'Reiniciar {guest}',
      running: 'Reiniciando {guest}',
      click: 'Clic en la flecha junto a «Shutdown», arriba a la derecha, luego en «Reboot», y confirma',
    },
  },
  phrases: {
    en: ['reboot {guest}', 'give {guest} a reboot'],
    es: ['reiniciar {guest}'],
  },
  examples: [
    { input: 'vm reboot web1', plans: 'guest-power' },
    { input: 'vm reboot tag:lab', plans: 'guest-bulk' },
    { input: 'vm reboot db1', refuses: 'not-running' },
  ],
})
