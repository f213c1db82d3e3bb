import { type Found, reason, result, type Say } from './say.ts'
import type { Word } from './texts.ts'

const kindWords = {
  answer: 'kindAnswer',
  table: 'kindTable',
  job: 'kindJob',
  decision: 'kindDecision',
  error: 'kindError',
  picture: 'kindPicture',
  form: 'kindForm',
  home: 'kindHome',
} as const satisfies Record<string, Word>

/** What Slack says about one kind of card. */
interface Validation {
  kind: keyof typeof kindWords
  outcome: 'accepted' | 'refused' | 'unchecked'
  reason: string
}

export type ValidateCards = () => Promise<Validation[]>

/** Checks that Slack accepts each kind of card. Without Slack there is nothing to check. */
export async function cardChecks(validate: ValidateCards | undefined, say: Say): Promise<Found[]> {
  if (!validate) return []
  const what = say('slackCards')

  let validations: Validation[]
  try {
    validations = await validate()
  } catch (error) {
    return [result('unknown', what, say('unknown', { why: reason(error) }))]
  }

  const checks = validations
    .filter(({ outcome }) => outcome === 'refused')
    .map(({ kind, reason: why }) =>
      result('fail', what, say('cardRefused', { kind: say(kindWords[kind]), why }), say('cardRefusedFix')),
    )

  const unchecked = validations.filter(({ outcome }) => outcome === 'unchecked')
  if (unchecked[0]) {
    const kinds = unchecked.map(({ kind }) => say(kindWords[kind])).join(', ')
    checks.push(result('unknown', what, say('cardsUnchecked', { kinds, why: reason(unchecked[0].reason) })))
  }

  return checks.length > 0 ? checks : [result('pass', what, say('cardsPass', { count: validations.length }))]
}
