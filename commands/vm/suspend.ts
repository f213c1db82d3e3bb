/**
 * The `vm suspend` command, which pauses a VM. Its memory stays allocated on the node. `powerCommand` holds the logic
 * shared by all power commands.
 */
import { powerCommand } from '../../src/cluster/guests/power-command.ts'
import guestPower from '../../workers/guests/guest-power.ts'

export default powerCommand(guestPower, {
  action: 'suspend',
  aliases: { es: ['suspender'] },
  risk: 'endangers',
  text: {
    en: {
      summary: 'Pause a VM and keep its memory, until vm resume',
      act: 'Pause [a VM]',
      title: 'Pause {guest}',
      running: 'Pausing {guest}',
      warning: 'It does not respond until `vm resume {vmid}`. If its node fails, the contents of its memory are lost.',
      underHa: 'HA treats a paused VM as running and leaves {name} paused.',
      click: 'Click the arrow next to "Shutdown" at the top right, then "Pause", and confirm',
    },
    es: {
      summary: 'Poner en pausa una VM y conservar su memoria, hasta vm resume',
      act: 'Pausar [una VM]',
      title: 'Poner en pausa {guest}',
      running: 'Poniendo en pausa {guest}',
      warning: 'No responde hasta `vm resume {vmid}`. Si falla su nodo, se pierde el contenido de su memoria.',
      underHa: 'Para HA una VM en pausa está en ejecución: deja {name} en pausa.',
      click: 'Clic en la flecha junto a «Shutdown», arriba a la derecha, luego en «Pause», y confirma',
    },
  },
  phrases: {
    en: ['pause {guest}'],
    es: ['pausar {guest}'],
  },
  examples: [
    { input: 'vm suspend web1', plans: 'guest-power' },
    { input: 'vm suspend db1', refuses: 'not-running' },
  ],
})
