import { z } from 'zod'

const nameRule = 'expected a name: lower-case letters, digits and dashes, starting with a letter, at most 40 characters'

/** Name of a stack, a component or an environment: with an ordinal appended, it still fits in a DNS label. */
export const nameSchema = z.string().regex(/^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$/, nameRule)

/** Name of an object that has a DNS name. */
export const dnsLabelSchema = z
  .string()
  .regex(/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/, 'expected lower-case letters, digits and dashes, at most 63')

/** Name of a Service: DNS requires a letter first. */
export const serviceNameSchema = z
  .string()
  .regex(
    /^[a-z]([a-z0-9-]{0,61}[a-z0-9])?$/,
    'expected lower-case letters, digits and dashes, starting with a letter, at most 63',
  )

/** Name of a secret, also used as a file name. */
export const secretNameSchema = z
  .string()
  .regex(
    /^[a-z](?!.*\.\.)([a-z0-9.-]{0,61}[a-z0-9])?$/,
    'expected the name of a secret: lower-case letters, digits, dots, dashes',
  )

/** Name of a port, within the limits of Kubernetes. */
export const portNameSchema = z
  .string()
  .regex(/^[a-z]([a-z0-9-]{0,13}[a-z0-9])?$/, 'expected a port name: lower-case letters, digits, dashes; at most 15')

/** Name of an existing object that Windlass does not create: a Secret, a StorageClass, an issuer. */
export const objectNameSchema = z
  .string()
  .max(253)
  .regex(
    /^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$/,
    'expected the name of an object: lower-case letters, digits, dashes, dots',
  )

const qualifiedNameSchema = z
  .string()
  .regex(
    /^([a-z0-9][a-z0-9.-]*\/)?[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$/,
    'expected a key such as example.com/name: letters, digits, dashes, dots, underscores, at most 63 after the slash',
  )

/** Labels of objects, by key. */
export const labelsSchema = z.record(
  qualifiedNameSchema,
  z
    .string()
    .regex(
      /^([A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?)?$/,
      'expected a label: letters, digits, dashes, dots, underscores, at most 63',
    ),
)

/** All annotations of an object together may take 256 KiB. */
export const annotationsSchema = z.record(qualifiedNameSchema, z.string().max(65_536))

/** Environment variables of a process. A shell on Linux does not pass on longer values. */
export const variablesSchema = z.record(
  z.string().regex(/^[A-Za-z_][A-Za-z0-9_.-]*$/, 'expected the name of a variable: letters, digits, underscores'),
  z.string().max(65_536),
)

/** Key of a Secret. */
export const secretKeySchema = z
  .string()
  .regex(/^[A-Za-z0-9_.-]{1,253}$/, 'expected the key of a Secret: letters, digits, dashes, dots, underscores')

/** Absolute path in a container, in normalised form. */
export const containerPathSchema = z
  .string()
  .regex(/^(\/(?!\.{1,2}(\/|$))[^/:\s]+)+$/, 'expected an absolute path without `..`, `:` or a trailing slash')

/** URL path, as used by probes and routes. */
export const urlPathSchema = z
  .string()
  .regex(
    /^\/(?!.*\/\/)(?!\/)[A-Za-z0-9_.~!$&'()*+,;=:@%?/-]*$/,
    'expected a URL path: one slash before each part, no spaces',
  )

/** The nearest name that a stack or a component can have. */
export function nameFrom(text: string): string {
  const plain = text.toLowerCase().replaceAll(/[^a-z0-9]+/g, '-')
  const name = /^[a-z]/.test(plain) ? plain : `compose-${plain.replace(/^-/, '')}`
  return name.slice(0, 40).replace(/-$/, '')
}
