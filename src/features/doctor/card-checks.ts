/**
 * The check of `doctor` that Slack accepts Quorum's cards. It has one of each kind validated, so that a layout which
 * Slack refuses is noticed before a real message needs it.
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

/** What Slack says about one kind of card. */
interface Validation {
  kind: keyof typeof kindStrings
  outcome: 'accepted' | 'refused' | 'unchecked'
  reason: string
}

export type ValidateCards = () => Promise<Validation[]>

/** Checks that Slack accepts each kind of card. Without Slack there is nothing to check. */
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
