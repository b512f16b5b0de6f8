import { readsSettings } from '@windlass/target/pod-traits'
import type { Rendered, Resource } from '@windlass/target/resource'
import { objectBody } from '@windlass/target/resource-body'
import { hasKindName } from '@windlass/target/resource-id'
import { changedRevisionParts, fieldDifference } from '../field-difference.ts'
import type { FieldChange } from '../plan.ts'
import { hasUnversionedImage } from './repeated-migration.ts'

const variableFields = /(^|\.)(environment|variables|secrets|secretVariables|env|envFrom)($|[.[:])/
/** Pods get the values of secrets as volumes, and restart for new values because of an annotation. */
const carrierFields = /(^|\.)metadata\.|\.volumes\[[^\]]+\]\.(secret|projected)\b|\.(volumes|volumeMounts)\[secrets\]/

/** Whether a workload differs from that of an `earlier` release in no more than its variables and secrets, on either target. */
export function changesOnlyVariables(workload: Resource, { resources }: Rendered, earlier: Rendered): boolean {
  const before = earlier.resources.find(({ id }) => id === workload.id)
  if (before === undefined || hasUnversionedImage(workload)) return false
  const isChanged = ({ id, digest }: Resource) => earlier.resources.find((one) => one.id === id)?.digest !== digest
  const files = { ...workload, body: objectBody(workload.body).spec?.template?.spec?.volumes }
  // A mounted ConfigMap may hold a script.
  if (resources.some((one) => hasKindName(one.id, 'ConfigMap') && isChanged(one) && readsSettings(files, one.id)))
    return false
  return fieldDifference({ from: before.body, to: workload.body }).every(isOfVariable)
}

function isOfVariable(change: FieldChange): boolean {
  // The revision of a program on one machine also covers its interpreter and installed clients. Only a secret's part has a slash.
  const parts = changedRevisionParts(change)
  if (parts.length > 0) return parts.every((part) => part.includes('/'))
  return variableFields.test(change.path) || carrierFields.test(change.path)
}
