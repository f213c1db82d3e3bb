/** A logger with the same call style as pino: `log.warn({ node, error }, 'The node was not measured')`. */
export interface Log {
  info(fields: object, message: string): void
  warn(fields: object, message: string): void
  error(fields: object, message: string): void
}
