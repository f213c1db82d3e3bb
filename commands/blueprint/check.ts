/**
 * The `blueprint check` command, which checks a blueprint (a YAML file that describes how a cluster should be set up).
 *
 * It first validates the file on its own, and reports each error with its line number. If the file is valid, it then
 * checks whether each of its steps is possible on this cluster.
 */
import { z } from 'zod'
import { answer, defineCommand } from '../../src/core/command.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import { describeBlueprintFault, readBlueprint, shortName, stepsTable } from '../../src/features/blueprints/describe.ts'
import { planBlueprint } from '../../src/features/blueprints/plan.ts'
import { examples, text } from './check.text.ts'

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  args: z.object({ file: arg.text() }),
  positionals: ['file'],
  text,
  examples,
  async plan({ translate, ...context }) {
    const { args, strings, services } = context
    const file = shortName(args.file)

    const parsed = await readBlueprint(services.blueprints, file)
    if ('faults' in parsed) {
      const { line, place, fault } = strings.blueprint
      return answer({
        title: translate('faulty', { file, count: parsed.faults.length }),
        state: 'failed',
        table: {
          columns: [line, place, fault],
          rows: parsed.faults.map((error) => [String(error.line), error.path, describeBlueprintFault(error, strings)]),
        },
      })
    }

    const { impossible, counts } = await planBlueprint(context)
    if (impossible.length === 0) {
      return answer({
        title: translate('good', { file }),
        state: 'ok',
        text: translate('goodText', { file, ...counts }),
      })
    }
    return answer({
      title: translate('cannot', { file, count: impossible.length }),
      state: 'warning',
      table: stepsTable(impossible, strings),
    })
  },
})
