/** The `vm resume` command, which resumes a paused VM. `powerCommand` holds the logic shared by all power commands. */
import { powerCommand } from '../../src/cluster/guests/power-command.ts'
import guestPower from '../../workers/guests/guest-power.ts'
import { examples, phrases, text } from './resume.text.ts'

export default powerCommand(guestPower, {
  action: 'resume',
  risk: 'changes',
  text,
  phrases,
  examples,
})
