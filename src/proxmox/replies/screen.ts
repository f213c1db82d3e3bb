/** The types for taking a screenshot of a VM's display over VNC. */
import { z } from 'zod'
import { Text } from './parse.ts'

/** A screenshot of a VM's display. */
export interface Screen {
  width: number
  height: number
  /** Three bytes per pixel (red, green, blue), row by row from the top left. */
  pixels: Buffer
}

/** The connection details for a VM's VNC console. `ticket` and `password` are secrets. */
export const VncProxyReply = z.object({ port: Text, ticket: z.string(), password: z.string() })
