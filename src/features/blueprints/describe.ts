import { yamlLimits } from '../../config/yaml-limits.ts'
import { Refused } from '../../core/errors.ts'
import { fill } from '../../core/language.ts'
import type { Words } from '../../core/ports.ts'
import { type Blueprint, type BlueprintFault, type Blueprints, wordsOf } from './schema.ts'
import type { Reason, Step } from './step.ts'

/**
 * The blueprint with this name.
 * @throws Refused `blueprint-no-folder`, `blueprint-unknown`, `blueprint-faulty`
 */
export async function findBlueprint(blueprints: Blueprints, given: string, words: Words): Promise<Blueprint> {
  const found = await readBlueprint(blueprints, given)
  if ('blueprint' in found) return found.blueprint

  const [first] = found.faults
  const fault = first
    ? [`${words.blueprint.line} ${first.line},`, first.path, describeFault(first, words)].filter(Boolean).join(' ')
    : ''
  throw new Refused('blueprint-faulty', { file: given, count: found.faults.length, fault })
}

/** `azuay` for `examples/azuay.yaml`: all blueprints are in one folder. */
export const shortName = (given: string): string =>
  given
    .trim()
    .replace(/^.*\//, '')
    .replace(/\.(?:ya?ml|json)$/i, '')

/** The blueprint with this name, or its errors. */
export async function readBlueprint(blueprints: Blueprints, given: string) {
  const files = await blueprints.list()
  if (!files) throw new Refused('blueprint-no-folder')

  const found = await blueprints.read(given.trim())
  if (found) return found
  throw new Refused('blueprint-unknown', { given, files: files.join(', ') || '-', first: files[0] ?? 'azuay.yaml' })
}

export function describeFault(
  { code, expects, near }: BlueprintFault,
  { blueprint: words }: Pick<Words, 'blueprint'>,
): string {
  const wanted = expects && fill(words.expects[expects], { words: wordsOf[expects]?.join(', ') })
  return fill(words.faults[code], { ...yamlLimits, near, expects: wanted })
}

export const stepTitle = ({ title: { kind, values } }: Pick<Step, 'title'>, { blueprint: say }: Words): string =>
  fill(say.steps[kind], values)

export function describeReason({ code, values, settings = [], refused }: Reason, words: Words): string {
  const { reasons, difference } = words.blueprint
  if (!refused) {
    const differs = settings.map(([name, is = '-', to = '-']) => fill(difference, { name, is, to })).join('; ')
    return fill(reasons[code], { differs, ...values })
  }

  const errors = words.errors as Record<string, { says: string; hint: string }>
  return fill(errors[refused.code]?.says ?? refused.code, refused.values)
}

/** A step or drill with its number, as on the card of a job. */
export const numbered = (title: string, i: number): string => `${i + 1}. ${title}`

/** The steps as a table, with the shell commands for those to do. */
export function stepsTable(steps: readonly Step[], words: Words) {
  const { blueprint: say } = words
  const describeDetail = (step: Step) => {
    if (step.state === 'impossible') return describeReason(step.reason, words)
    return step.state === 'todo' ? step.job.shell : ''
  }
  const rows = steps.map((step, i) => [
    numbered(stepTitle(step, words), i),
    say.states[step.state],
    describeDetail(step),
  ])
  return { columns: [say.step, say.state, say.detail], rows }
}
