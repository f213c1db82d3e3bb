import { webApi } from '@slack/bolt'
import type { Secret } from '../../core/secret.ts'
import { clientOptions } from './clients.ts'
import { botScopes } from './manifest.ts'

interface Scopes {
  held: string[]
  wanted: readonly string[]
  /** Only the token of an app with token rotation expires. */
  expiresInSeconds?: number | undefined
}

/** The scopes that the bot token has, and those that the bot uses. */
export async function lookAtScopes(client: webApi.WebClient): Promise<Scopes> {
  const answer = await client.auth.test()
  // The header x-oauth-scopes, which every answer carries.
  const held = answer.response_metadata?.scopes
  if (!held) throw new Error('Slack did not say which scopes the token has')
  return { held, wanted: botScopes, expiresInSeconds: answer.expires_in }
}

/**
 * The same without a running bot. Also tries the app-level token, whose scope is `connections:write`.
 * @throws Error with the name of the token that Slack refuses
 */
export async function lookAtTokens(tokens: {
  botToken: Secret
  appToken?: Secret | undefined
  apiUrl?: string | undefined
}): Promise<Scopes> {
  const { botToken, appToken, apiUrl } = tokens
  const options = { ...clientOptions(apiUrl, 5000), logLevel: webApi.LogLevel.ERROR }
  const named = (name: string) => (error: Error) => Promise.reject(new Error(`${name}: ${error.message}`))
  const scopes = await lookAtScopes(new webApi.WebClient(botToken.reveal(), options)).catch(named('botToken'))
  if (!appToken) return scopes
  const { held, wanted } = scopes
  const connect = 'connections:write'
  const app = new webApi.WebClient(appToken.reveal(), options)
  const canConnect = await app.apps.connections.open({}).then(
    () => true,
    (error) => (error.data?.error === 'missing_scope' ? false : named('appToken')(error)),
  )
  return { ...scopes, held: canConnect ? [...held, connect] : held, wanted: [...wanted, connect] }
}
