/**
 * The schemas for values in quorum.yaml that describe users: their accounts, channels, languages and on-call times.
 *
 * Accounts and channels are prefixed with their platform, as in `slack:U1` or `discord:42`. For Slack and Discord we
 * only accept IDs, because roles are granted based on these values and users can change their display names.
 */
import { closestMatches } from '../core/closest-matches.ts'
import { languages } from '../core/language.ts'
import { normalizeTimes } from '../core/values/times.ts'
import { leaf, oneOf, rejectValue } from './kinds.ts'

const accountPattern = /^(?:slack:[UW][A-Z0-9]+|discord:\d{1,20}|web:[\p{L}\p{N}._@-]{1,64})$/u
/** Matches a Slack user group, a Discord role, or everyone on a platform (`slack:*`). */
const groupPattern = /^(?:slack:group:S[A-Z0-9]+|discord:role:\d{1,20}|(?:slack|discord|web):\*)$/
const channelPattern = /^(?:slack:[CDG][A-Z0-9]+|discord:\d{1,20}|web:[\p{L}\p{N}._-]{1,64})$/u
/** Matches a name of up to 64 characters in any script, such as `ana` or `José O'Neil`. */
const personNamePattern = /^[\p{L}\p{N}](?:[\p{L}\p{M}\p{N} ._'’-]{0,62}[\p{L}\p{M}\p{N}.'’])?$/u

/**
 * Like `leaf`, but normalizes the text to NFC. Text from macOS can encode é as e plus a combining accent, and both
 * forms must count as the same name.
 */
const nameLeaf: typeof leaf = (expects, hint, parse) => leaf(expects, hint, (text) => parse(text.normalize('NFC')))

/** Returns whether an entry in `roles[].who` refers to a group rather than a single user. */
export const isGroup = (who: string): boolean => groupPattern.test(who)

const whereToFindIdsHint =
  'In Slack: profile → Copy member ID. In Discord: Developer Mode, then Copy User ID. Names are never taken for ids.'

/** A single user's account, such as `slack:U1`, `discord:42` or `web:ana`. */
export const identity = nameLeaf('an identity: slack:U…, discord:NUMBER or web:NAME', whereToFindIdsHint, (text) => {
  if (groupPattern.test(text))
    rejectValue('is a whole group', 'Name the account of one person here; groups belong in roles[].who.')
  return accountPattern.test(text) ? text : undefined
})

/** Someone who can be given a role: an account, a group, everyone on a platform, or a name from `people`. */
export const roleHolder = nameLeaf(
  'a name from people or an identity: slack:U…, slack:group:S…, slack:*, discord:NUMBER, discord:role:NUMBER, web:NAME',
  whereToFindIdsHint,
  (text) => (accountPattern.test(text) || groupPattern.test(text) || personNamePattern.test(text) ? text : undefined),
)

/** A channel to post messages in, such as `slack:C1`. */
export const target = nameLeaf(
  'a channel: slack:C…, discord:NUMBER or web:NAME',
  'In Slack: channel details, at the bottom. In Discord: Developer Mode, then Copy Channel ID.',
  (text) => (channelPattern.test(text) ? text : undefined),
)

export const name = nameLeaf(
  'a name without ":" or "*"',
  'Use letters, digits, spaces, dots, apostrophes or hyphens.',
  (text) => (personNamePattern.test(text) ? text : undefined),
)

export const language = oneOf(...languages)

export const timeZone = leaf('a time zone', 'Write its IANA name, for example America/Guayaquil or UTC.', (text) => {
  try {
    // The constructor throws for an unknown zone.
    new Intl.DateTimeFormat('en', { timeZone: text })
    return text
  } catch {
    const similarZone = closestMatches(text, Intl.supportedValuesOf('timeZone'), 1)[0]
    return rejectValue('is not a time zone that Intl knows', similarZone ? `Did you mean ${similarZone}?` : undefined)
  }
})

const timeOfDayPattern = '([01]\\d|2[0-3]):([0-5]\\d)'
const minuteOfDay = (hours: string | undefined, minutes: string | undefined) => Number(hours) * 60 + Number(minutes)

/** A time range such as `22:00-07:00`, parsed to minutes since midnight. */
export const quietHours = leaf('two times of the day', 'Write FROM-TO in 24 hours: "22:00-07:00".', (text) => {
  const match = new RegExp(`^${timeOfDayPattern}-${timeOfDayPattern}$`).exec(normalizeTimes(text))
  if (!match) return undefined

  const hours = { fromMinute: minuteOfDay(match[1], match[2]), toMinute: minuteOfDay(match[3], match[4]) }
  if (hours.fromMinute === hours.toMinute)
    rejectValue('begins and ends at the same time', 'Leave quiet out for no quiet hours.')
  return hours
})

const weekdays = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun']

/** A weekly time such as `mon 09:00`, parsed to an ISO weekday (Monday is 1) and minutes since midnight. */
export const handoff = leaf('a weekday and a time', 'Write it as "mon 09:00".', (text) => {
  const [, day = '', hours, minutes] = new RegExp(`^([a-z]{3}) ${timeOfDayPattern}$`).exec(normalizeTimes(text)) ?? []
  const weekday = weekdays.indexOf(day) + 1
  return weekday > 0 ? { weekday, minute: minuteOfDay(hours, minutes) } : undefined
})
