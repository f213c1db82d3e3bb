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

export default defineCommand({
  aliases: { es: ['revisar'] },
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  args: z.object({ file: arg.text() }),
  positionals: ['file'],
  text: {
    en: {
      summary: 'Check a blueprint for errors, and whether this cluster can run it',
      act: 'Check a blueprint',
      args: { file: 'Name of the blueprint, such as azuay' },
      strings: {
        faulty: 'Blueprint {file}: {count} errors',
        good: 'Blueprint {file} is valid',
        goodText: '{todo} steps to do, {done} done. To see them: `blueprint plan {file}`',
        cannot: 'Blueprint {file} is valid, but {count} steps are not possible on this cluster',
      },
    },
    es: {
      summary: 'Revisar si un plano tiene errores y si este clúster puede aplicarlo',
      act: 'Revisar un plano',
      args: { file: 'Nombre del plano, por ejemplo azuay' },
      strings: {
        faulty: 'Plano {file}: {count} errores',
        good: 'El plano {file} es válido',
        goodText: '{todo} pasos por hacer, {done} hechos. Para verlos: `blueprint plan {file}`',
        cannot: 'El plano {file} es válido, pero {count} pasos no son posibles en este clúster',
      },
    },
  },
  examples: [
    { input: 'blueprint check azuay', answers: true },
    { input: 'blueprint check nowhere', refuses: 'blueprint-unknown' },
  ],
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
