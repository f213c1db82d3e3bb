/** The types for the request handlers of the fake Discord server. rest.ts calls the handlers. */
import type { Fields } from '../slack/fields.ts'

/**
 * A request that has passed the common checks: a known route, a valid token, and a body that matches the OpenAPI spec.
 */
export interface ApiRequest {
  params: Record<string, string>
  query: URLSearchParams
  body: unknown
  /** The names of the files in a multipart body. */
  files: string[]
}

/** Returns the JSON response, or `undefined` for 204 No Content. */
export type Handler = (request: ApiRequest) => Fields | Fields[] | undefined
