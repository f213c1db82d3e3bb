import type { Context } from 'hono'
import { ApiFault } from './api-fault.ts'
import { type Sessions, sessionCookie } from './sign-in.ts'

/** What Hono keeps for a request. No session with `signIn: none`, where requests say themselves who speaks. */
export interface SessionEnv {
  Variables: { session?: { identity: string; until: number } }
}

export interface SessionPorts {
  /** `none`: anybody can speak as anybody, on loopback only. */
  signIn: 'link' | 'none'
  /** For `signIn: link`. Without them everybody is refused. */
  sessions?: Sessions | undefined
  /** The address of a proxy in front of this chat. */
  publicUrl?: string | undefined
}

/** @throws ApiFault `sign-in` */
export async function requireSession(c: Context<SessionEnv>, { sessions, publicUrl }: SessionPorts): Promise<void> {
  const session = await sessions?.readSession(sessionCookie(c, publicUrl))
  if (!session) throw new ApiFault('sign-in')
  c.set('session', session)
}

/** The identity of a name as requests have it: with or without `web:`. */
export const webIdentity = (name: string): string => `web:${withoutWeb(name)}`

export const withoutWeb = (name: string): string => name.replace(/^web:/, '')
