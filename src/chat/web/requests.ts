/**
 * Parses and validates requests to the web chat's API.
 *
 * If sign-in is disabled, each request specifies its own `user`. If it is enabled, we overwrite that field with the
 * session's identity before validation, so that no route can be used to impersonate another user.
 */
import type { Context } from 'hono'
import { z } from 'zod'
import { isActionId } from '../../core/message.ts'
import { replaceTimestampMarks } from '../../core/time.ts'
import { ApiFault } from './api-fault.ts'
import { type SessionEnv, webIdentity, withoutWeb } from './session.ts'

/** The ID of an alert or a page ends with its recipient's name, which can itself have 64 characters. */
const maxIdLength = 160

const identity = z
  .string()
  .trim()
  .normalize('NFC')
  .regex(/^(?:web:)?[\p{L}\p{N}_.@-]{1,64}$/u, 'must be 1 to 64 letters, digits or ._@-')
  .transform(webIdentity)
const channel = z
  .string()
  .trim()
  .normalize('NFC')
  // The second form is a user's direct messages, such as `@ana`.
  .regex(/^(?:web:)?(?:[\p{L}\p{N}_.-]{1,64}|@[\p{L}\p{N}_.@-]{1,64})$/u, 'must be 1 to 64 letters, digits or ._-')
  .transform(withoutWeb)

const seq = z.number().int().min(0)
const resume = z.object({
  log: z.string(),
  seq,
  known: z.object({ id: z.string().max(maxIdLength), seq, at: z.string() }),
})

/** Parses a query parameter that holds JSON. Anything else is returned as it is, for the schema to reject. */
function parseJsonOrKeep(text: unknown): unknown {
  try {
    return JSON.parse(String(text))
  } catch {
    return text
  }
}

/**
 * The request schemas. User and channel names are accepted with or without the `web:` prefix. After parsing, a user
 * always has the prefix and a channel doesn't.
 */
export const requests = {
  message: z.object({
    user: identity,
    channel,
    text: z.string().min(1).max(20_000),
    thread: z.string().max(maxIdLength).optional(),
  }),
  action: z.object({
    user: identity,
    messageId: z.string().min(1).max(maxIdLength),
    actionId: z.string().refine(isActionId),
    /** The hash of the plan that the user is agreeing to, copied from the button's `plan`. */
    plan: z.string().max(64).optional(),
    values: z.record(z.string().max(64), z.union([z.string().max(4000), z.number(), z.boolean()])).optional(),
  }),
  list: z.object({ channel, after: z.coerce.number().int().min(0).default(0) }),
  history: z.object({
    channel,
    before: z.iso.datetime().optional(),
    thread: z.string().optional(),
    resume: z.preprocess(parseJsonOrKeep, resume).optional(),
  }),
  completion: z.object({ user: identity, channel, text: z.string().max(4000) }),
}

/**
 * Parses the JSON body and validates it against `schema`.
 * @throws ApiFault `not-json`, `bad-json` or `bad-request`
 */
export async function readBody<T>(c: Context<SessionEnv>, schema: z.ZodType<T>): Promise<T> {
  if (!/^application\/json\s*(?:;|$)/i.test(c.req.header('content-type') ?? '')) throw new ApiFault('not-json')

  // Quorum marks up timestamps with two reserved characters. Replace them, so that a client can't inject that markup.
  const text = replaceTimestampMarks(await c.req.text())
  let body: unknown
  try {
    body = JSON.parse(text)
  } catch {
    throw new ApiFault('bad-json')
  }

  return parseRequest(c, body, schema)
}

/**
 * Validates the query string against `schema`. `otherValues`, such as a header's value, override its parameters.
 * @throws ApiFault `bad-request`
 */
export const readQuery = <T>(c: Context<SessionEnv>, schema: z.ZodType<T>, otherValues: object = {}): T =>
  parseRequest(c, { ...c.req.query(), ...otherValues }, schema)

/** Validates `value`. If there is a session, its identity replaces any `user` that the client sent. */
function parseRequest<T>(c: Context<SessionEnv>, value: unknown, schema: z.ZodType<T>): T {
  const session = c.get('session')
  const isObject = typeof value === 'object' && !Array.isArray(value)
  const parsed = schema.safeParse(session && isObject ? { ...value, user: session.identity } : value)
  if (parsed.success) return parsed.data

  const issue = parsed.error.issues[0]!
  throw new ApiFault('bad-request', { where: issue.path.join('.') || 'the body', issue: issue.message })
}
