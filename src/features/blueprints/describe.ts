/**
 * Finds the blueprint that a chat command names, and puts its faults and its planned steps into the reader's language.
 */
import { yamlLimits } from '../../config/yaml-limits.ts'
import { UserError } from '../../core/errors.ts'
import { interpolate, interpolateUnchecked } from '../../core/language.ts'
import type { Strings } from '../../core/ports.ts'
import { allowedWordsByKind, type Blueprint, type BlueprintFault, type Blueprints } from './schema.ts'
import type { ApplyStep, StepReason } from './step.ts'

/**
 * The blueprint with this name.
 * @throws UserError `blueprint-no-folder`, `blueprint-unknown`, `blueprint-faulty`
 */
export async function findBlueprint(blueprints: Blueprints, given: string, strings: Strings): Promise<Blueprint> {
  const result = await readBlueprint(blueprints, given)
  if ('blueprint' in result) return result.blueprint

  const [first] = result.faults
  const fault = first
    ? [`${strings.blueprint.line} ${first.line},`, first.path, describeBlueprintFault(first, strings)]
        .filter(Boolean)
        .join(' ')
    : ''
  throw new UserError('blueprint-faulty', { file: given, count: result.faults.length, fault })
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
  if (!files) throw new UserError('blueprint-no-folder')

  const result = await blueprints.read(given.trim())
  if (result) return result
  throw new UserError('blueprint-unknown', { given, files: files.join(', ') || '-', first: files[0] ?? 'azuay.yaml' })
}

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

/** `StepTitle` has checked the values against the text of their kind. */
export const stepTitle = (
  { title: { kind, values } }: Pick<ApplyStep, 'title'>,
  { blueprint: texts }: Strings,
): string => interpolateUnchecked(texts.steps[kind], values)

export function describeStepReason({ code, values, settings = [], refused }: StepReason, strings: Strings): string {
  const { reasons, difference } = strings.blueprint
  if (!refused) {
    const differs = settings.map(([name, is = '-', to = '-']) => interpolate(difference, { name, is, to })).join('; ')
    // `StepReason` has checked the values against the text of their code.
    return interpolateUnchecked(reasons[code], { differs, ...values })
  }

  const errors = strings.errors as Record<string, { says: string; hint: string }>
  return interpolateUnchecked(errors[refused.code]?.says ?? refused.code, refused.values)
}

/** A step or drill with its number, as on the card of a job. */
export const numbered = (title: string, i: number): string => `${i + 1}. ${title}`

/** The steps as a table, with the shell commands for those to do. */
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
