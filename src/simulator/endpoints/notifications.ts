/**
 * Simulates Proxmox's `/cluster/notifications` endpoints for webhook targets and matchers. Mail and Gotify targets
 * aren't simulated.
 *
 * A target says where a notification is sent, and a matcher says which notifications go to which targets. This file
 * manages their configuration, while `system/notifications.ts` does the matching and sending.
 *
 * The API uses Base64 for request bodies and for the values of headers and secrets. We store them decoded.
 */
import { fail } from '../base/fault.ts'
import { parseProperties, splitList } from '../base/properties.ts'
import type { Json } from '../base/reply.ts'
import type { Matcher, WebhookTarget } from '../model/notifications.ts'
import { type Context, type Routes, requireEntry, withCfsLock } from '../requests/router.ts'
import { builtinTarget, send } from '../system/notifications.ts'

export const routes: Routes = {
  'GET /cluster/notifications/endpoints/webhook': (ctx) => [...getHooks(ctx).values()].map(showHook),
  'POST /cluster/notifications/endpoints/webhook': createHook,
  'GET /cluster/notifications/endpoints/webhook/{name}': (ctx) => showHook(requireNamed(getHooks(ctx), ctx)),
  'PUT /cluster/notifications/endpoints/webhook/{name}': updateHook,
  'DELETE /cluster/notifications/endpoints/webhook/{name}': removeHook,
  'GET /cluster/notifications/matchers': (ctx) => [...getMatchers(ctx).values()].map(showMatcher),
  'POST /cluster/notifications/matchers': createMatcher,
  'GET /cluster/notifications/matchers/{name}': (ctx) => showMatcher(requireNamed(getMatchers(ctx), ctx)),
  'DELETE /cluster/notifications/matchers/{name}': removeMatcher,
  'GET /cluster/notifications/targets': listTargets,
  'POST /cluster/notifications/targets/{name}/test': testTarget,
}

const getHooks = ({ config }: Context) => config.notifications.webhooks
const getMatchers = ({ config }: Context) => config.notifications.matchers

/** Returns the entry that the request's `name` parameter refers to, or throws if there is none. */
const requireNamed = <T>(entries: Map<string, T>, ctx: Context) =>
  requireEntry(entries, ctx.str('name'), `'${ctx.str('name')}' does not exist`)

/** Runs `work` under the cluster-wide lock for notifications, which fails without quorum. */
const withConfigLock = (ctx: Context, work: () => void) => withCfsLock(ctx, 'domain-notifications', '', work)

const readList = (ctx: Context, name: string): string[] => {
  const value = ctx.params[name]
  if (value === undefined) return []
  return Array.isArray(value) ? value : [String(value)]
}

const fromBase64 = (text: string) => Buffer.from(text, 'base64').toString('utf8')
const toBase64 = (text: string) => Buffer.from(text, 'utf8').toString('base64')

/** Parses the `header` or `secret` parameter, whose items look like `name=Authorization,value=BASE64`. */
function readNamedValues(ctx: Context, name: string): Record<string, string> {
  const entries = readList(ctx, name).map((text) => {
    const { name: key, value } = parseProperties(text)
    if (key === undefined) throw fail(`${name}: 'name' is missing`)
    return [key, fromBase64(value ?? '')] as const
  })
  return Object.fromEntries(entries)
}

/** Builds a webhook target from the request. For an update, omitted parameters keep their value from `existing`. */
const readHook = (ctx: Context, existing?: WebhookTarget): WebhookTarget => ({
  name: ctx.str('name'),
  url: ctx.optStr('url') ?? existing!.url,
  method: (ctx.optStr('method') ?? existing!.method) as WebhookTarget['method'],
  comment: ctx.optStr('comment') ?? existing?.comment,
  disable: ctx.params.disable === undefined ? (existing?.disable ?? false) : ctx.flag('disable'),
  headers: ctx.params.header === undefined ? (existing?.headers ?? {}) : readNamedValues(ctx, 'header'),
  body: ctx.params.body === undefined ? (existing?.body ?? '') : fromBase64(ctx.str('body')),
  secrets: ctx.params.secret === undefined ? (existing?.secrets ?? {}) : readNamedValues(ctx, 'secret'),
})

/** Formats a webhook target for a response. Secrets are listed by name only, without their values. */
const showHook = ({ name, url, method, comment, disable, headers, body, secrets }: WebhookTarget): Json => ({
  name,
  url,
  method,
  comment,
  disable: disable ? 1 : undefined,
  origin: 'user-created',
  header: Object.entries(headers).map(([key, value]) => `name=${key},value=${toBase64(value)}`),
  body: body === '' ? undefined : toBase64(body),
  secret: Object.keys(secrets).map((key) => `name=${key}`),
})

function createHook(ctx: Context) {
  const hook = readHook(ctx)
  return withConfigLock(ctx, () => {
    if (getHooks(ctx).has(hook.name) || hook.name === builtinTarget) throw fail(`'${hook.name}' already exists`)
    getHooks(ctx).set(hook.name, hook)
  })
}

function updateHook(ctx: Context) {
  return withConfigLock(ctx, () => {
    const existing = requireNamed(getHooks(ctx), ctx)
    getHooks(ctx).set(ctx.str('name'), readHook(ctx, existing))
  })
}

function removeHook(ctx: Context) {
  return withConfigLock(ctx, () => {
    const { name } = requireNamed(getHooks(ctx), ctx)
    const referrers = [...getMatchers(ctx).values()].filter(({ targets }) => targets.includes(name))
    if (referrers.length > 0) {
      throw fail(`cannot delete '${name}', referenced by: ${referrers.map((matcher) => matcher.name).join(', ')}`)
    }
    getHooks(ctx).delete(name)
  })
}

const readMatcher = (ctx: Context): Matcher => ({
  name: ctx.str('name'),
  comment: ctx.optStr('comment'),
  disable: ctx.flag('disable'),
  mode: (ctx.optStr('mode') ?? 'all') as Matcher['mode'],
  invert: ctx.flag('invert-match'),
  severities: readList(ctx, 'match-severity').flatMap(splitList),
  fields: readList(ctx, 'match-field'),
  targets: readList(ctx, 'target'),
})

const showMatcher = ({ name, comment, disable, mode, invert, severities, fields, targets }: Matcher): Json => ({
  name,
  comment,
  mode,
  disable: disable ? 1 : undefined,
  'invert-match': invert ? 1 : undefined,
  'match-severity': severities.length > 0 ? severities : undefined,
  'match-field': fields.length > 0 ? fields : undefined,
  target: targets.length > 0 ? targets : undefined,
  origin: name === 'default-matcher' ? 'builtin' : 'user-created',
})

function createMatcher(ctx: Context) {
  const matcher = readMatcher(ctx)
  return withConfigLock(ctx, () => {
    if (getMatchers(ctx).has(matcher.name)) throw fail(`'${matcher.name}' already exists`)
    const unknown = matcher.targets.find((name) => name !== builtinTarget && !getHooks(ctx).has(name))
    if (unknown !== undefined) throw fail(`target '${unknown}' does not exist`)
    getMatchers(ctx).set(matcher.name, matcher)
  })
}

function removeMatcher(ctx: Context) {
  return withConfigLock(ctx, () => {
    const { name } = requireNamed(getMatchers(ctx), ctx)
    getMatchers(ctx).delete(name)
  })
}

function listTargets(ctx: Context): Json {
  const hooks = [...getHooks(ctx).values()].map(({ name, comment, disable }) => ({
    name,
    type: 'webhook',
    comment,
    disable: disable ? 1 : undefined,
    origin: 'user-created',
  }))
  const comment = "Send mails to root@pam's email address"
  return [{ name: builtinTarget, type: 'sendmail', comment, origin: 'builtin' }, ...hooks]
}

/** Sends a test notification to the target, bypassing the matchers. Does nothing for the built-in mail target. */
async function testTarget(ctx: Context) {
  const name = ctx.str('name')
  if (name === builtinTarget) return

  const error = await send(requireNamed(getHooks(ctx), ctx), {
    title: 'Test notification',
    message: `This is a test of the notification target '${name}'. The target works.`,
    severity: 'info',
    fields: { type: 'test' },
    timestamp: Math.floor(ctx.now),
  })
  if (error !== undefined) throw fail(`could not notify via target '${name}': ${error}`)
}
