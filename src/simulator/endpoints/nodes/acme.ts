/**
 * Simulates renewing a node's ACME certificate. The simulated node lists that certificate, but doesn't use it for
 * connections. This isn't based on a recording of a real cluster.
 */
import { badParams, fail } from '../../base/fault.ts'
import type { Context, Routes } from '../../requests/router.ts'

export const routes: Routes = { 'PUT /nodes/{node}/certificates/acme/certificate': renew }

const LIFETIME_SECONDS = 90 * 86_400
const RENEWAL_WINDOW_SECONDS = 30 * 86_400

function renew(ctx: Context): string {
  const certificate = ctx.node.proxyCertificate
  if (!certificate?.acmeDomain) throw fail('ACME domain list in node configuration is missing!')

  const isForced = ctx.flag('force')
  if (!isForced && certificate.notAfter > ctx.now + RENEWAL_WINDOW_SECONDS) {
    throw badParams({ force: "Certificate does not expire within the next 30 days, and 'force' is not set." })
  }

  return ctx.task('acmerenew', '', async (task) => {
    task.log('Loading ACME account details')
    await task.sleep(5)
    task.log('Setting pveproxy certificate and key')
    certificate.notAfter = Math.floor(ctx.sim.clock.now()) + LIFETIME_SECONDS
  })
}
