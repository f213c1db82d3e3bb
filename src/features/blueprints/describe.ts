/**
 * Helpers for the `blueprint` chat commands. They load the blueprint that the user asked for, and format its validation
 * errors ("faults") and planned steps in the user's language.
 */
import { yamlLimits } from '../../config/yaml-limits.ts'
import { UserError } from '../../core/errors.ts'
import { interpolate, interpolateUnchecked } from '../../core/language.ts'
import type { Strings } from '../../core/ports.ts'
import { allowedWordsByKind, type Blueprint, type BlueprintFault, type Blueprints } from './schema.ts'
import type { ApplyStep, StepReason } from './step.ts'

/**
 * Loads the blueprint with the given name. If the file is invalid, the thrown error describes the first fault.
 * @throws UserError `blueprint-no-folder`, `blueprint-unknown`, `blueprint-faulty`
 */
export async function findBlueprint(blueprints: Blueprints, given: string, strings: Strings): Promise<Blueprint> {
  const result = await readBlueprint(blueprints, given)
  if ('blueprint' in result) return result.blueprint

  const [firstFault] = result.faults
  const fault = firstFault
    ? [`${strings.blueprint.line} ${firstFault.line},`, firstFault.path, describeBlueprintFault(firstFault, strings)]
        .filter(Boolean)
        .join(' ')
    : ''
  throw new UserError('blueprint-faulty', { file: given, count: result.faults.length, fault })
}

/** Strips the folder and extension, so `examples/azuay.yaml` becomes `azuay`. All blueprints are in one folder. */
export const shortName = (given: string): string =>
  given
    .trim()
    .replace(/^.*\//, '')
    .replace(/\.(?:ya?ml|json)$/i, '')

/** Like `findBlueprint`, but returns the faults of an invalid file instead of throwing. */
export async function readBlueprint(blueprints: Blueprints, given: string) {
  const files = await blueprints.list()
  if (!files) throw new UserError('blueprint-no-folder')

  const result = await blueprints.read(given.trim())
  if (result) return result
  throw new UserError('blueprint-unknown', { given, files: files.join(', ') || '-', first: files[0] ?? 'azuay.yaml' })
}

/** Formats a fault without its position in the file, for example "must be a whole number from 1 to 512". */
export function describeBlueprintFault(
  fault: BlueprintFault,
  { blueprint: strings }: Pick<Strings, 'blueprint'>,
): string {
  if (fault.code === 'wrong') {
    const words = (allowedWordsByKind[fault.expects] ?? []).join(', ')
    return interpolate(strings.faults.wrong, { expects: interpolate(strings.expects[fault.expects], { words }) })
  }
  if (fault.near !== undefined) return interpolate(strings.faults[fault.code], { near: fault.near })
  return interpolate(strings.faults[fault.code], { ...yamlLimits })
}

/** Formats a step's title. No placeholder check is needed, since the `StepTitle` type already enforces them. */
export const stepTitle = (
  { title: { kind, values } }: Pick<ApplyStep, 'title'>,
  { blueprint: texts }: Strings,
): string => interpolateUnchecked(texts.steps[kind], values)

/** Formats the reason why a step is impossible. If the reason wraps a `UserError`, that error's text is used. */
export function describeStepReason({ code, values, settings = [], refused }: StepReason, strings: Strings): string {
  const { reasons, difference } = strings.blueprint
  if (!refused) {
    const differs = settings.map(([name, is = '-', to = '-']) => interpolate(difference, { name, is, to })).join('; ')
    // The `StepReason` type already ensures that the values match the placeholders of this text.
    return interpolateUnchecked(reasons[code], { differs, ...values })
  }

  const errors = strings.errors as Record<string, { says: string; hint: string }>
  return interpolateUnchecked(errors[refused.code]?.says ?? refused.code, refused.values)
}

/** Prefixes the title of a step or drill with its 1-based number, as on the job's chat card. */
export const numbered = (title: string, i: number): string => `${i + 1}. ${title}`

/** Builds a table of the steps. The last column has the shell command to run, or why the step is impossible. */
export function stepsTable(steps: readonly ApplyStep[], strings: Strings) {
  const { blueprint: texts } = strings
  const describeDetail = (step: ApplyStep) => {
    if (step.state === 'impossible') return describeStepReason(step.reason, strings)
    return step.state === 'todo' ? step.job.shell : ''
  }
  const rows = steps.map((step, i) => [
    numbered(stepTitle(step, strings), i),
    texts.states[step.state],
    describeDetail(step),
  ])
  return { columns: [texts.step, texts.state, texts.detail], rows }
}
