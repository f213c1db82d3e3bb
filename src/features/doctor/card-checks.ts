/**
 * The part of `doctor`, Quorum's self-test, that checks whether Slack accepts our message layouts (cards). We have
 * Slack validate one sample of each kind, so that a rejected layout is noticed before a real message needs it.
 */
import { type CheckResult, type DoctorTexts, result, summarizeError } from './say.ts'
import type { DoctorTextKey } from './texts.ts'

const kindStrings = {
  answer: 'kindAnswer',
  table: 'kindTable',
  job: 'kindJob',
  decision: 'kindDecision',
  error: 'kindError',
  picture: 'kindPicture',
  form: 'kindForm',
  home: 'kindHome',
} as const satisfies Record<string, DoctorTextKey>

/** Slack's verdict on one kind of card. */
interface Validation {
  kind: keyof typeof kindStrings
  outcome: 'accepted' | 'refused' | 'unchecked'
  reason: string
}

export type ValidateCards = () => Promise<Validation[]>

/**
 * Returns a failing row for each kind that Slack rejects, and one `unknown` row for all kinds that couldn't be checked.
 * If all are accepted, returns a single passing row. `validate` is undefined if Slack isn't configured.
 */
export async function cardChecks(validate: ValidateCards | undefined, translate: DoctorTexts): Promise<CheckResult[]> {
  if (!validate) return []
  const what = translate('slackCards')

  let validations: Validation[]
  try {
    validations = await validate()
  } catch (error) {
    return [result('unknown', what, translate('unknown', { why: summarizeError(error) }))]
  }

  const checks = validations
    .filter(({ outcome }) => outcome === 'refused')
    .map(({ kind, reason: why }) =>
      result(
        'fail',
        what,
        translate('cardRefused', { kind: translate(kindStrings[kind]), why }),
        translate('cardRefusedFix'),
      ),
    )

  const unchecked = validations.filter(({ outcome }) => outcome === 'unchecked')
  if (unchecked[0]) {
    const kinds = unchecked.map(({ kind }) => translate(kindStrings[kind])).join(', ')
    checks.push(
      result('unknown', what, translate('cardsUnchecked', { kinds, why: summarizeError(unchecked[0].reason) })),
    )
  }

  return checks.length > 0 ? checks : [result('pass', what, translate('cardsPass', { count: validations.length }))]
}
