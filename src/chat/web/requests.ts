/**
 * Validates the requests of the web chat's API.
 *
 * Without sign-in, a request names its own `user`. With sign-in, that field is overwritten from the session before
 * validation, so no route can be made to act as somebody else.
 */
import type { Context } from 'hono'
import { z } from 'zod'
import { isActionId } from '../../core/message.ts'
import { replaceTimestampMarks } from '../../core/time.ts'
import { ApiFault } from './api-fault.ts'
import { type SessionEnv, webIdentity, withoutWeb } from './session.ts'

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
  .regex(/^(?:web:)?[\p{L}\p{N}_.-]{1,64}$/u, 'must be 1 to 64 letters, digits or ._-')
  .transform(withoutWeb)

/** The requests of the API. Names come with or without `web:`. */
export const requests = {
  message: z.object({
    user: identity,
    channel,
    text: z.string().min(1).max(20_000),
    thread: z.string().max(64).optional(),
  }),
  action: z.object({
    user: identity,
    messageId: z.string().min(1).max(64),
    actionId: z.string().refine(isActionId),
    /** The `plan` of the button. */
    plan: z.string().max(64).optional(),
    values: z.record(z.string().max(64), z.union([z.string().max(4000), z.number(), z.boolean()])).optional(),
  }),
  list: z.object({ channel, after: z.coerce.number().int().min(0).default(0) }),
  completion: z.object({ user: identity, channel, text: z.string().max(4000) }),
}

/** Reads a JSON body. @throws ApiFault `not-json`, `bad-json`, `bad-request` */
export async function readBody<T>(c: Context<SessionEnv>, schema: z.ZodType<T>): Promise<T> {
  if (!/^application\/json\s*(?:;|$)/i.test(c.req.header('content-type') ?? '')) throw new ApiFault('not-json')

  const text = replaceTimestampMarks(await c.req.text())
  let body: unknown
  try {
    body = JSON.parse(text)
  } catch {
    throw new ApiFault('bad-json')
  }

  return parseRequest(c, body, schema)
}

/** Reads the query, together with values from elsewhere, such as a header. @throws ApiFault `bad-request` */
export const readQuery = <T>(c: Context<SessionEnv>, schema: z.ZodType<T>, otherValues: object = {}): T =>
  parseRequest(c, { ...c.req.query(), ...otherValues }, schema)

/** Where people sign in, the session says who speaks, whatever the request has as its `user`. */
function parseRequest<T>(c: Context<SessionEnv>, value: unknown, schema: z.ZodType<T>): T {
  const session = c.get('session')
  const isMap = typeof value === 'object' && !Array.isArray(value)
  const parsed = schema.safeParse(session && isMap ? { ...value, user: session.identity } : value)
  if (parsed.success) return parsed.data

  const issue = parsed.error.issues[0]!
  throw new ApiFault('bad-request', { where: issue.path.join('.') || 'the body', issue: issue.message })
}
