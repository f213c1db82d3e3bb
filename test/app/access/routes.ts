/** Compares the bot's route tables with docs/reference/http.md, and calls any route without knowing what it is for. */
import { readFileSync } from 'node:fs'
import type { Site } from './site.ts'
import type { Reply, WebUser } from './web-user.ts'

/**
 * The documented routes that only exist in the lab, in `quorum class`, with a pager, with Slack over HTTP, or for an
 * unattended installation. The sweep calls them all the same.
 */
const otherModes = /^\w+ \/(?:api\/lab\b|join$|teach$|slack\/events$|hooks\/pager$|answer\/|installed\/)/

export function listDocumentedRoutes(): string[] {
  const page = readFileSync(new URL('../../../docs/reference/http.md', import.meta.url), 'utf8')
  return [...new Set([...page.matchAll(/`((?:GET|POST|PUT|PATCH|DELETE) \/[^`\s]*)`/g)].map(([, route]) => route!))]
}

/** Lists the routes that answer requests. Hono registers middleware under the method `ALL`, with a wildcard. */
export const listServedRoutes = ({ routes }: Site): string[] => routes.filter((route) => !/^ALL .*\*$/.test(route))

export function listRouteMismatches(site: Site): string[] {
  const [served, documented] = [listServedRoutes(site), listDocumentedRoutes()]
  // The page and its files are the only routes that the reference needn't list.
  const isPageFile = (route: string): boolean => /^GET \/(?:[\w/.-]+\.\w+)?$/.test(route) && !route.includes('/api/')

  return [
    ...served
      .filter((route) => !documented.includes(route) && !isPageFile(route))
      .map((route) => `${route} is not documented`),
    ...documented
      .filter((route) => !served.includes(route) && !otherModes.test(route))
      .map((route) => `${route} is not served`),
  ]
}

/** The values for the parameters in a route's path. Any other parameter is a token that nobody has been given. */
const pathValues: Record<string, string> = { cluster: 'main', node: 'pve1' }

/** Calls a route as each user, with every parameter that any route takes. */
export async function callRoute(
  site: Site,
  users: readonly WebUser[],
  route: string,
  { channel, messageId }: { channel: string; messageId: string },
): Promise<Reply[]> {
  const [method = '', pattern = ''] = route.split(' ')
  if (!['GET', 'POST'].includes(method)) throw new Error(`the sweep cannot call ${route}`)

  const path = pattern.replace(/:(\w+)\??/g, (_, name) => pathValues[name] ?? 'unknown')
  const parameters = {
    // With sign-in, claiming to be somebody else must change nothing.
    user: 'admin',
    channel,
    text: 'vm list',
    student: 'web:classmate',
    messageId,
    actionId: 'log',
    power: 'on',
  }
  const query = new URLSearchParams(parameters)
  const body = method === 'POST' ? { ...parameters, speed: 1 } : undefined

  // A route table doesn't say which listener it belongs to, so try them all outside the web chat's API.
  const listeners = path.startsWith('/api/') ? [site.bot.url] : site.listeners
  const request = { topic: route, text: route }
  const urls = listeners.map((listener) => `${listener}${path}?${query}`)
  return Promise.all(users.flatMap((user) => urls.map((url) => user.call(channel, request, url, body))))
}
