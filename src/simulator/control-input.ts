/** Request parsing and error responses for the simulator's control API (see `control.ts`). */
import type { Context } from 'hono'
import { z } from 'zod'
import type { SimCluster } from './model/model.ts'

export interface ApiError {
  error: { code: string; says: string; hint: string }
}

/** Parses and validates a JSON request body. The schema's description is used as the example in the error's hint. */
export async function readBody<T>(c: Context, schema: z.ZodType<T>): Promise<{ body: T } | ApiError> {
  if (!/^application\/json(;|$)/i.test(c.req.header('content-type') ?? '')) {
    return malformed('The body is not application/json.', schema)
  }
  const parsed = schema.safeParse(await c.req.json().catch(() => undefined))
  return parsed.success ? { body: parsed.data } : malformed(z.prettifyError(parsed.error), schema)
}

const malformed = (says: string, schema: z.ZodType): ApiError => ({
  error: { code: 'malformed', says, hint: `Send ${schema.description}.` },
})

export function unknownNode(name: string, { nodes }: SimCluster): ApiError {
  const hint = `It has ${nodes.map((node) => node.name).join(', ')}.`
  return { error: { code: 'unknown-node', says: `The lab has no node ${name}.`, hint } }
}
