import { z } from 'zod'
import { Text } from './parse.ts'

/** What a VM's display shows. */
export interface Screen {
  width: number
  height: number
  /** A byte each for the red, green and blue of every pixel, row by row from the top left. */
  pixels: Buffer
}

/** The ticket and the password are secrets. */
export const VncProxyReply = z.object({ port: Text, ticket: z.string(), password: z.string() })
