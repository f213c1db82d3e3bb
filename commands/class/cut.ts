/**
 * The `class cut` command, which lets a teacher cut the power or network of the same node in the students' simulated
 * clusters. `class restore` undoes it.
 */

import { defineSwitchCommand } from '../../src/features/course/classroom/switch-command.ts'
import { examples, text } from './cut.text.ts'

export default defineSwitchCommand({
  verb: 'cut',
  opposite: 'restore',
  text,
  examples,
})
