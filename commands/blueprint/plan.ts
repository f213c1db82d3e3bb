/**
 * The `blueprint plan` command, which is the dry run of `blueprint apply`. It compares a blueprint (a YAML file that
 * describes a cluster) with the cluster, and shows each step as done, to do or not possible.
 */
import { z } from 'zod'
import { answer, defineCommand } from '../../src/core/command.ts'
import type { Message } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import { stepsTable } from '../../src/features/blueprints/describe.ts'
import { planBlueprint } from '../../src/features/blueprints/plan.ts'
import { sections } from '../../src/features/blueprints/step.ts'
import { describeWarnings } from '../../src/features/blueprints/warnings.ts'
import { examples, text } from './plan.text.ts'

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  args: z.object({ file: arg.text(), until: arg.choice(sections).optional() }),
  positionals: ['file'],
  text,
  examples,
  async plan({ translate, ...context }) {
    const { file, strings, blueprint, current, steps, todo, counts } = await planBlueprint(context)

    const isUpToDate = counts.todo === 0 && counts.impossible === 0
    const card: Message = {
      title: isUpToDate ? translate('nothing', { file }) : translate('title', { file, ...counts }),
      state: counts.impossible > 0 ? 'warning' : 'info',
      table: stepsTable(steps, strings),
    }

    const canApply = counts.todo > 0 && counts.impossible === 0
    if (canApply) {
      const until = context.args.until === undefined ? '' : ` until:${context.args.until}`
      card.text = translate('next', { file, until })
    }

    const warnings = [
      ...todo.flatMap(({ job }) => job.warnings ?? []),
      ...describeWarnings(blueprint, current, strings),
    ]
    if (warnings.length > 0) card.fields = warnings.map((value) => ({ name: strings.common.warning, value }))

    return answer(card)
  },
})
