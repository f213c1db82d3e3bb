/** Session types and helpers that are shared by the web chat's API routes. */
import type { Context } from 'hono'
import { ApiFault } from './api-fault.ts'
import { sessionCookie } from './session-cookie.ts'
import type { Sessions } from './sign-in.ts'

/** Hono's per-request variables. There is no session with `signIn: none`, where each request specifies its user. */
export interface SessionEnv {
  Variables: { session?: { identity: string; until: number } }
}

export interface SessionPorts {
  /** `link` requires a one-time sign-in link. `none` lets anyone act as any user, and is only allowed on loopback. */
  signIn: 'link' | 'none'
  /** The session store for `signIn: link`. If it is missing, every API request is rejected. */
  sessions?: Sessions | undefined
  /** Calls `removed` whenever somebody is removed from the team. Returns a function that unsubscribes. */
  listenForRemovals?(removed: () => void): () => void
  /** The public URL of a reverse proxy in front of the chat, if there is one. */
  publicUrl?: string | undefined
}

/**
 * Looks up the session for the request's cookie and stores it in the context.
 * @throws ApiFault `sign-in` if there is no valid session
 */
export async function requireSession(c: Context<SessionEnv>, { sessions, publicUrl }: SessionPorts): Promise<void> {
  const session = await sessions?.readSession(sessionCookie(c, publicUrl))
  if (!session) throw new ApiFault('sign-in')
  c.set('session', session)
}

/** Converts a user name to an identity. Both `ana` and `web:ana` become `web:ana`. */
export const webIdentity = (name: string): string => `web:${withoutWeb(name)}`

export const withoutWeb = (name: string): string => name.replace(/^web:/, '')
