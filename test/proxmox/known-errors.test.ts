import { expect, test } from 'vitest'
import { Unavailable } from '../../src/core/errors.ts'
import {
  BadReply,
  CertificateMismatch,
  CertificateUntrusted,
  type Method,
  OutcomeUnknown,
  PveError,
  TruncatedReply,
} from '../../src/proxmox/errors/errors.ts'
import { explain, explainLine } from '../../src/proxmox/explain.ts'
import { knownErrors } from '../../src/proxmox/known-errors.ts'
import { en } from '../../src/text/en.ts'

test('the example of each known error gets its own explanation, not that of an earlier line', () => {
  expect(knownErrors.map(([, , example]) => explainLine(example)?.code)).toEqual(knownErrors.map(([, code]) => code))
  expect(knownErrors.filter(([, code]) => !(code in en.errors))).toEqual([])
})

const call = { method: 'POST', path: '/nodes/pve1/qemu/100/config' } as const
const endpoint = 'https://pve1:8006'

function response(status: number, text: string, method: Method = 'POST', path: string = call.path, fields = {}) {
  return new PveError({ method, path }, { endpoint, status, reason: text, text, fields })
}

const explainAsBot = (error: Error) => explain(error, { cluster: 'main', user: 'quorum@pve!bot' })!

test.each([
  ['outcome-unknown', new OutcomeUnknown(call, endpoint, new Error('reset'))],
  ['bad-reply', new TruncatedReply(call, 'cut off')],
  ['node-unreachable', response(595, 'No route to host')],
  ['node-unreachable', response(596, 'Connection timed out')],
  ['proxmox-slow', response(596, 'Connection timed out', 'GET')],
  ['storage-timeout', response(596, 'Connection timed out', 'GET', '/nodes/pve1/storage/nfs/content')],
  ['proxmox-unreachable', response(502, 'Bad Gateway')],
  ['pve-ceph-no-answer', response(500, 'got timeout', 'GET', '/nodes/pve1/ceph/osd')],
])('a failure that may pass is explained as %s, and may be tried again', (code, error) => {
  expect(explainAsBot(error)).toBeInstanceOf(Unavailable)
  expect(explainAsBot(error).code).toBe(code)
})

test.each([
  ['unauthorized', { owner: 'quorum@pve' }, response(401, 'invalid token value!')],
  [
    'forbidden',
    { path: '/vms/100', privilege: 'VM.Audit' },
    response(403, 'Permission check failed (/vms/100, VM.Audit)'),
  ],
  ['forbidden-unsaid', { vmid: '100' }, response(403, 'Permission check failed')],
  ['missing-pool', { pool: 'nope' }, response(403, "Permission check failed (pool 'nope' does not exist)")],
  ['root-only', {}, response(403, 'Permission check failed (user != root@pam)')],
  ['rejected-parameters', { fields: 'cores: too low' }, response(400, '', 'POST', call.path, { cores: 'too low' })],
  ['pve-ceph-no-answer', {}, response(500, 'got timeout', 'POST', '/nodes/pve1/ceph/osd')],
  ['bad-reply', { service: 'Proxmox main' }, new BadReply(call, 'missing')],
  ['certificate', { host: 'pve1' }, new CertificateMismatch(endpoint, ['AA'], 'BB')],
  ['certificate-expired', { endpoint }, new CertificateUntrusted(endpoint, 'CERT_HAS_EXPIRED')],
  ['certificate-untrusted', { endpoint }, new CertificateUntrusted(endpoint, 'SELF_SIGNED_CERT_IN_CHAIN')],
])('a failure that needs a person is explained as %s with %j, and is not tried again', (code, values, error) => {
  expect(explainAsBot(error)).not.toBeInstanceOf(Unavailable)
  expect(explainAsBot(error)).toMatchObject({ code, values })
})
