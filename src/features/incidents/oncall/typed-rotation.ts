/**
 * Parses an on-call rotation that a user typed in the chat, such as the people `ana, luis then marta` and the handoff
 * (the weekly shift change) `fri 17:00`.
 *
 * People can be given as names, which may have several words, or as chat mentions. The first person is on call from
 * now, and the others follow week by week. Everyone must be able to respond to the incidents of some cluster.
 */
import { findColleague, grantsOfAccounts, nameOfColleague } from '../../../cluster/access/find-colleague.ts'
import type { WeeklyRotation } from '../../../cluster/access/oncall-plan.ts'
import { isSamePerson } from '../../../cluster/access/team-record.ts'
import { handoff as handoffKind } from '../../../config/people-kinds.ts'
import { createErrorFactory, UserError } from '../../../core/errors.ts'
import { defineTexts, type Language } from '../../../core/language.ts'
import type { Target } from '../../../core/message.ts'
import type { Person } from '../../../core/roles.ts'
import type { Services } from '../../../core/services.ts'
import { requireCoverage } from './coverage.ts'
import { findPerson, listEscalationOrder, startingWith } from './rotation.ts'

type Handoff = WeeklyRotation['handoff']

interface TypedRotation {
  people?: string | undefined
  handoff?: string | undefined
}

/** The errors of `readRotation`, for the calling command to declare. */
export const rotationErrors = defineTexts({
  en: {
    'not-in-team': {
      says: '{name} has no role, and alerts go only to the team.',
      hint: 'team add {account} operator',
    },
    'twice-in-rotation': { says: '{name} is named twice. Each person has one turn.', hint: 'oncall rotation' },
    'no-people': { says: 'The rotation needs at least one person.', hint: 'oncall rotation NAME NAME' },
    'bad-handoff': {
      says: 'The handoff is a weekday and a time, not "{given}".',
      hint: 'oncall rotation handoff:"mon 09:00"',
    },
  },
  es: {
    'not-in-team': '{name} no tiene ningún rol, y las alertas solo van al equipo.',
    'twice-in-rotation': '{name} aparece dos veces. Cada persona tiene un turno.',
    'no-people': { says: 'La rotación necesita al menos una persona.', hint: 'oncall rotation NOMBRE NOMBRE' },
    'bad-handoff': {
      says: 'El relevo es un día de la semana y una hora, no «{given}».',
      hint: 'oncall rotation handoff:"lunes 09:00"',
    },
  },
})

const rotationError = createErrorFactory(rotationErrors.en)

/** Monday 09:00. */
const defaultHandoff: Handoff = { weekday: 1, minute: 9 * 60 }
const maxWordsInName = 4
/** English and Spanish words that we skip between names, unless someone actually has that name. */
const fillerWords = ['and', 'then', 'set', 'to', 'y', 'luego']
/** Matches a time of day that stands as a separate word, such as `17:00`, `17h30` or `5 pm`. */
const timeOfDayPattern = /(?<=^|\s)\d{1,2}(?:[:.h]\d\d(?: ?[ap]m)?| ?[ap]m)(?=\s|$)/i

/**
 * Parses and validates a typed rotation. If the people or the handoff are omitted, the current ones are kept.
 * @throws UserError `no-people`, `not-in-team`, `twice-in-rotation`, `bad-handoff`, `cannot-respond`, or an error
 *   of `findColleague`
 */
export async function readRotation(typed: TypedRotation, channel: Target, services: Services): Promise<WeeklyRotation> {
  const plan = services.team.oncall
  const now = services.oncall.now()
  const { people = '', handoff: typedHandoff } = moveTimeToHandoff(typed)
  const handoff = readHandoff(typedHandoff, plan.rotation?.handoff ?? defaultHandoff)

  const names: string[] = []
  for (const typedName of splitPeople(people, services.access.people)) {
    // Skip the role check for someone who only has a push contact, since roles belong to chat accounts.
    const withoutAccount = services.access.people.find(
      ({ name, ids }) => ids.length === 0 && isSamePerson(name, typedName),
    )
    if (withoutAccount) {
      if (names.includes(withoutAccount.name)) throw rotationError('twice-in-rotation', { name: withoutAccount.name })
      names.push(withoutAccount.name)
      continue
    }

    const colleague = await findColleague(typedName, channel, services)
    const participant = { name: nameOfColleague(colleague), account: colleague.account }
    const grants = await grantsOfAccounts(colleague.person?.ids ?? [colleague.account], services)
    if (grants.length === 0) throw rotationError('not-in-team', participant)
    if (names.includes(participant.name)) throw rotationError('twice-in-rotation', participant)

    names.push(participant.name)
  }
  for (const name of names) await requireCoverage(name, services)

  // If only the handoff changes, keep the people, starting with whoever's week it is now.
  const keepsPeople = people.trim() === '' && typedHandoff !== undefined
  const everyone = keepsPeople ? listEscalationOrder(now, plan, []) : names
  if (everyone.length === 0) throw rotationError('no-people')
  return startingWith({ everyone, handoff }, now, plan.tz)
}

/** Repairs an unquoted `handoff:fri 17:00`, whose time ends up in the `people` argument. */
function moveTimeToHandoff(typed: TypedRotation): TypedRotation {
  const time = timeOfDayPattern.exec(typed.people ?? '')?.[0]
  if (typed.handoff === undefined || time === undefined) return typed
  return { people: typed.people?.replace(timeOfDayPattern, ''), handoff: `${typed.handoff} ${time}` }
}

/** Parses a handoff such as `fri 17:00`. If only a weekday is given, keeps the current time of day. */
function readHandoff(typed: string | undefined, current: Handoff): Handoff {
  if (typed === undefined) return current

  const handoff =
    handoffKind.safeParse(typed).data ?? handoffKind.safeParse(`${typed} ${formatTimeOfDay(current)}`).data
  if (!handoff) throw rotationError('bad-handoff', { given: typed })
  return handoff
}

/**
 * Splits a list of people at commas, semicolons, `→` and spaces, but keeps a mention (`<@U123>`) or a known name of
 * several words together. Drops filler words.
 */
function splitPeople(text: string, people: readonly Person[]): string[] {
  const words: string[] = text.match(/<[^<>]*>|[^\s,;<→]+/g) ?? []
  const isKnown = (name: string): boolean => people.some((person) => isSamePerson(person.name, name))

  const typedNames: string[] = []
  while (words.length > 0) {
    // Take the longest run of words that is a known name, or else a single word.
    let count = Math.min(maxWordsInName, words.length)
    while (count > 1 && !isKnown(words.slice(0, count).join(' '))) count -= 1

    const name = words.splice(0, count).join(' ')
    if (isKnown(name) || !fillerWords.includes(name.toLowerCase())) typedNames.push(name)
  }
  return typedNames
}

/** Resolves a name or mention to a name in the rotation. Returns `undefined` if that person isn't in it. */
export async function findInRotation(typed: string, channel: Target, services: Services): Promise<string | undefined> {
  const { plan } = services.oncall
  const rotationName = findPerson(typed, plan)
  if (rotationName !== undefined) return rotationName

  try {
    const colleague = await findColleague(typed, channel, services)
    return findPerson(nameOfColleague(colleague), plan)
  } catch (error) {
    if (error instanceof UserError) return undefined
    throw error
  }
}

const formatTimeOfDay = ({ minute }: Handoff): string => new Date(minute * 60_000).toISOString().slice(11, 16)

/** Formats a handoff, such as `Monday 09:00`. */
export function describeHandoff(handoff: Handoff, language: Language): string {
  // January 2024 began on a Monday, so its day numbers equal our weekday numbers.
  const day = new Date(Date.UTC(2024, 0, handoff.weekday))
  return `${day.toLocaleDateString(language, { weekday: 'long', timeZone: 'UTC' })} ${formatTimeOfDay(handoff)}`
}
