# The workflow that `windlass ci github` writes, for a repository that builds images.
# render-github-workflow.ts fills in what is in <brackets>, and removes the images if there are none. Comments stay here.
name: Deploy <stack>
run-name: ${{ inputs.dry_run && 'Plan' || 'Deploy' }} <stack> to ${{ inputs.environment }}
"on":
  workflow_dispatch:
    inputs:
      environment:
        description: Environment to deploy to
        required: true
        type: choice
        options: [] # its environments on Kubernetes
      component:
        description: "What to deploy: the whole stack, or a new image of one running component"
        required: true
        type: choice
        options:
          - whole stack # and each component that runs one of the images
        default: whole stack
      version:
        description: Tag of the images; defaults to the commit
        required: false
        type: string
        default: ""
      skip_build:
        description: Use existing images with that tag
        required: true
        type: boolean
        default: false
      skip_preflight:
        description: Deploy without checking the cluster, as for an urgent fix while a machine is down
        required: true
        type: boolean
        default: false
      confirm:
        description: "Answer questions with yes: replace the outputs of jobs, or deploy an older commit"
        required: true
        type: boolean
        default: false
      keep_outputs:
        description: Keep the outputs of changed jobs, such as a contract, and deploy the rest
        required: true
        type: boolean
        default: false
      set_values:
        description: What becomes of chart values from an earlier --set
        required: true
        type: choice
        options: [refuse, reuse, reset]
        default: refuse
      dry_run:
        description: Stop after the plan; images are still built
        required: true
        type: boolean
        default: false
permissions: {}
concurrency:
  group: <stack>-${{ inputs.environment }}
  cancel-in-progress: false
defaults:
  run:
    shell: bash
env:
  STACK_FILE: <file>
  ENVIRONMENT: ${{ inputs.environment }}
  COMPONENT: ${{ inputs.component }}
  VERSION: ${{ inputs.version || github.sha }}
  NO_COLOR: "1"
jobs:
  # Checks the description.
  check:
    name: Check
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: read
    steps:
      - &checkout
        name: Check out
        uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      # No cache, because any branch could have written to it.
      - &node
        name: Set up Node
        uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 24
          package-manager-cache: false
      - &windlass
        name: Install Windlass
        run: |
          set -euo pipefail
          if [ -f package-lock.json ] || [ -f npm-shrinkwrap.json ]; then
            npm ci
          elif [ -f pnpm-lock.yaml ]; then
            corepack pnpm install --frozen-lockfile
          elif [ -f yarn.lock ]; then
            # The later steps find Windlass in node_modules.
            YARN_NODE_LINKER=node-modules corepack yarn install --frozen-lockfile
          elif [ -f bun.lock ] || [ -f bun.lockb ]; then
            npx --yes bun@1 install --frozen-lockfile
          else
            echo '::error::The repository has no lockfile of npm, pnpm, Yarn or Bun. Add Windlass as a dev dependency, from its archive or its Git address.'
            exit 1
          fi
      - name: Check the stack file
        run: |
          set -euo pipefail
          node_modules/.bin/windlass check "$STACK_FILE" --env "$ENVIRONMENT"
  # This job gets no secret, because a runner drops an output that contains any line of one.
  select:
    name: Select the images
    needs:
      - check
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions: {}
    outputs:
      images: ${{ steps.images.outputs.images }}
    steps:
      - name: Select the images
        id: images
        env:
          IMAGES: <images>
        run: |
          set -euo pipefail
          if [[ ! "$VERSION" =~ ^[A-Za-z0-9_][A-Za-z0-9._-]{0,127}$ ]]; then
            echo '::error::The version is not a valid image tag.'
            exit 1
          fi
          chosen=$(jq --compact-output --arg environment "$ENVIRONMENT" --arg component "$COMPONENT" '
            map(select(.runs[$environment] as $runs
              | if $component == "whole stack" then $runs != null else any($runs[]?; . == $component) end)
              | del(.runs))' <<< "$IMAGES")
          if [ "$chosen" = '[]' ] && [ "$COMPONENT" != 'whole stack' ]; then
            echo "::error::$COMPONENT runs no image of this repository in $ENVIRONMENT."
            exit 1
          fi
          echo "images=$chosen" >> "$GITHUB_OUTPUT"
  # Builds each image for all of its platforms and pushes it, or finds it in the registry. Both ways, it passes on the digest.
  images:
    name: Image ${{ matrix.image.name }}
    needs:
      - select
    if: ${{ needs.select.outputs.images != '[]' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    permissions:
      contents: read
      packages: write
      id-token: write
      attestations: write
    strategy:
      matrix:
        image: ${{ fromJSON(needs.select.outputs.images) }}
    steps:
      - name: Check out
        if: ${{ !inputs.skip_build }}
        uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - &registry
        name: Log in to the registry
        uses: docker/login-action@dbcb813823bdd20940b903addbd779551569679f # v4.6.0
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ secrets.GITHUB_TOKEN }}
      - name: Set up QEMU
        if: ${{ !inputs.skip_build }}
        uses: docker/setup-qemu-action@96fe6ef7f33517b61c61be40b68a1882f3264fb8 # v4.2.0
      - name: Set up Buildx
        if: ${{ !inputs.skip_build }}
        uses: docker/setup-buildx-action@bb05f3f5519dd87d3ba754cc423b652a5edd6d2c # v4.2.0
      - name: Build and push
        id: build
        if: ${{ !inputs.skip_build }}
        uses: docker/build-push-action@53b7df96c91f9c12dcc8a07bcb9ccacbed38856a # v7.3.0
        with:
          context: ${{ matrix.image.context }}
          file: ${{ matrix.image.file }}
          target: ${{ matrix.image.target }}
          platforms: ${{ matrix.image.platforms }}
          tags: ${{ matrix.image.repository }}:${{ env.VERSION }}
          push: true
          provenance: mode=max
          sbom: true
      # GitHub stores attestations of public repositories, and those of private ones only for enterprises.
      - name: Attest build provenance
        if: ${{ !inputs.skip_build && !github.event.repository.private }}
        uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-name: ${{ matrix.image.repository }}
          subject-digest: ${{ steps.build.outputs.digest }}
          push-to-registry: true
          create-storage-record: false
      - name: Save the digest
        env:
          NAME: ${{ matrix.image.name }}
          REPOSITORY: ${{ matrix.image.repository }}
          DIGEST: ${{ steps.build.outputs.digest }}
        run: |
          set -euo pipefail
          if [ -z "$DIGEST" ]; then
            DIGEST=$(docker buildx imagetools inspect "$REPOSITORY:$VERSION" --format '{{.Manifest.Digest}}')
          fi
          mkdir "$RUNNER_TEMP/images"
          printf '%s@%s\n' "$REPOSITORY" "$DIGEST" > "$RUNNER_TEMP/images/$NAME"
      - name: Upload the digest
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: image-${{ matrix.image.name }}
          path: ${{ runner.temp }}/images
          if-no-files-found: error
          retention-days: 1
          overwrite: true
  # Shows what a deploy would change, and passes on the exact command for this deploy.
  plan:
    name: Plan
    needs:
      - check
      - select
      - images
    # The job `images` is skipped if the environment runs none of them.
    if: ${{ !cancelled() && !failure() }}
    environment: ${{ inputs.environment }}-plan
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
      id-token: write
      packages: read
    steps:
      - *checkout
      - *node
      - *windlass
      - *registry
      - name: Download the digests
        uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: image-*
          path: ${{ runner.temp }}/images
          merge-multiple: true
      # Logs in to the cloud of the cluster with the identity of the job (OIDC), if the environment has the variables for it.
      # The kubeconfig then contains the login plugin of the cloud instead of credentials.
      - &aws
        name: Log in to AWS
        if: ${{ vars.AWS_ROLE_ARN }}
        uses: aws-actions/configure-aws-credentials@e6de054238d6b7531b4efff3b6587d9aade6a06c # v6.2.3
        with:
          role-to-assume: ${{ vars.AWS_ROLE_ARN }}
          aws-region: ${{ vars.AWS_REGION }}
          # As long as the job of the deploy may take.
          role-duration-seconds: ${{ vars.AWS_ROLE_SECONDS || 7200 }}
      - &google
        name: Log in to Google Cloud
        if: ${{ vars.GCP_WORKLOAD_IDENTITY_PROVIDER }}
        uses: google-github-actions/auth@7c6bc770dae815cd3e89ee6cdf493a5fab2cc093 # v3.0.0
        with:
          workload_identity_provider: ${{ vars.GCP_WORKLOAD_IDENTITY_PROVIDER }}
          service_account: ${{ vars.GCP_SERVICE_ACCOUNT }}
      - &gke
        name: Install the GKE login plugin
        if: ${{ vars.GCP_WORKLOAD_IDENTITY_PROVIDER }}
        uses: google-github-actions/setup-gcloud@aa5489c8933f4cc7a4f7d45035b3b1440c9c10db # v3.0.1
        with:
          install_components: gke-gcloud-auth-plugin
      - &azure
        name: Log in to Azure
        if: ${{ vars.AZURE_CLIENT_ID }}
        uses: azure/login@532459ea530d8321f2fb9bb10d1e0bcf23869a43 # v3.0.0
        with:
          client-id: ${{ vars.AZURE_CLIENT_ID }}
          tenant-id: ${{ vars.AZURE_TENANT_ID }}
          subscription-id: ${{ vars.AZURE_SUBSCRIPTION_ID }}
      - &aks
        name: Install the AKS login plugin
        if: ${{ vars.AZURE_CLIENT_ID }}
        run: |
          set -euo pipefail
          sudo az aks install-cli
      - &kubeconfig
        name: Write the kubeconfig
        env:
          KUBECONFIG: ${{ runner.temp }}/kubeconfig
          CONTENT: ${{ secrets.KUBECONFIG }}
        run: |
          set -euo pipefail
          if [ -z "$CONTENT" ]; then
            echo '::error::This environment has no secret KUBECONFIG.'
            exit 1
          fi
          umask 077
          printf '%s\n' "$CONTENT" > "$KUBECONFIG"
      - name: Plan
        env:
          CONFIRM: ${{ inputs.confirm }}
          KEEP_OUTPUTS: ${{ inputs.keep_outputs }}
          SET_VALUES: ${{ inputs.set_values }}
          KUBECONFIG: ${{ runner.temp }}/kubeconfig
        run: |
          set -euo pipefail
          shopt -s nullglob
          images=()
          for file in "$RUNNER_TEMP"/images/*; do images+=("$(< "$file")"); done
          if [ "$COMPONENT" = 'whole stack' ]; then
            arguments=(deploy "$STACK_FILE" --env "$ENVIRONMENT")
            for image in "${images[@]}"; do arguments+=(--image "$image"); done
          else
            arguments=(set image "$COMPONENT" "${images[0]}" --file "$STACK_FILE" --env "$ENVIRONMENT")
          fi
          mkdir "$RUNNER_TEMP/plan"
          printf '%s\n' "${arguments[@]}" > "$RUNNER_TEMP/plan/arguments"
          answers=()
          if [ "${arguments[0]}" = deploy ]; then
            if [ "$CONFIRM" = true ]; then answers+=(--yes); fi
            if [ "$KEEP_OUTPUTS" = true ]; then answers+=(--keep-outputs); fi
            if [[ "$SET_VALUES" = reuse || "$SET_VALUES" = reset ]]; then answers+=("--$SET_VALUES-values"); fi
          fi
          printf '%s\n' "${arguments[@]}" "${answers[@]}" > "$RUNNER_TEMP/plan/command"
          node_modules/.bin/windlass "${arguments[@]}" "${answers[@]}" --dry-run | tee "$RUNNER_TEMP/plan/plan.txt"
          {
            printf '## Plan for %s\n\n' "$ENVIRONMENT"
            head --bytes 900000 "$RUNNER_TEMP/plan/plan.txt" | sed 's/^/    /'
          } >> "$GITHUB_STEP_SUMMARY"
      # A new image of one component does not deploy the stack file, whose other digests may be outdated.
      - name: Preflight
        if: ${{ !inputs.skip_preflight }}
        env:
          KUBECONFIG: ${{ runner.temp }}/kubeconfig
        run: |
          set -euo pipefail
          mapfile -t arguments < <(grep --invert-match --line-regexp -- --update-images "$RUNNER_TEMP/plan/arguments")
          if [ "${arguments[0]}" = deploy ]; then node_modules/.bin/windlass preflight "${arguments[@]:1}" --read-only; fi
      - &cleanup
        name: Remove the kubeconfig
        if: ${{ always() }}
        env:
          KUBECONFIG: ${{ runner.temp }}/kubeconfig
        run: |
          set -euo pipefail
          rm -f "$KUBECONFIG"
      - name: Upload the plan
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: plan
          path: ${{ runner.temp }}/plan
          if-no-files-found: error
          overwrite: true
  # One job, because each job of a protected environment waits for its own approval, and a rollback must not wait.
  deploy:
    name: Deploy
    needs:
      - plan
    if: ${{ !cancelled() && needs.plan.result == 'success' && !inputs.dry_run }}
    environment: ${{ inputs.environment }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: read
      id-token: write
      packages: read
    outputs:
      outcome: ${{ steps.verdict.outputs.outcome || steps.deploy.outputs.outcome }}
    steps:
      - *checkout
      - *node
      - *windlass
      - *registry
      - name: Download the plan
        uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: plan
          path: ${{ runner.temp }}/plan
      - *aws
      - *google
      - *gke
      - *azure
      - *aks
      - *kubeconfig
      # Only the account of this job needs write access.
      - name: Preflight
        if: ${{ !inputs.skip_preflight }}
        env:
          KUBECONFIG: ${{ runner.temp }}/kubeconfig
        run: |
          set -euo pipefail
          mapfile -t arguments < <(grep --invert-match --line-regexp -- --update-images "$RUNNER_TEMP/plan/arguments")
          if [ "${arguments[0]}" = deploy ]; then node_modules/.bin/windlass preflight "${arguments[@]:1}"; fi
      - name: Record the running release
        env:
          KUBECONFIG: ${{ runner.temp }}/kubeconfig
        run: |
          set -euo pipefail
          node_modules/.bin/windlass history --json --file "$STACK_FILE" --env "$ENVIRONMENT" > "$RUNNER_TEMP/before.json"
      - name: Deploy
        id: deploy
        env:
          WINDLASS_OBSERVE_FIRST_DEPLOY: "1"
          KUBECONFIG: ${{ runner.temp }}/kubeconfig
        run: |
          set -euo pipefail
          mapfile -t arguments < "$RUNNER_TEMP/plan/command"
          node_modules/.bin/windlass "${arguments[@]}" &
          deploy=$!
          # A runner signals only this shell. Just the first signal is passed on, because a second would keep the lock.
          cancelled=false
          trap 'trap "" INT TERM; cancelled=true; kill -TERM "$deploy" || true' INT TERM
          code=0
          wait "$deploy" || code=$?
          if [ "$cancelled" = true ]; then
            code=0
            wait "$deploy" || code=$?
          fi
          case "$code" in
            0) outcome=deployed ;;
            3) outcome=rolled-back ;;
            4) outcome=locked ;;
            5) outcome=rollback-failed ;;
            64) outcome=refused ;;
            130) outcome=interrupted ;;
            *) outcome=failed ;;
          esac
          echo "outcome=$outcome" >> "$GITHUB_OUTPUT"
          exit "$code"
      # A cancelled deploy may be killed before it reports an outcome. A locked one must leave the release of the other command alone.
      - name: Follow the verdict
        id: verdict
        if: ${{ always() && steps.deploy.outcome != 'skipped' && steps.deploy.outputs.outcome != 'locked' }}
        env:
          KUBECONFIG: ${{ runner.temp }}/kubeconfig
          DEPLOY: ${{ steps.deploy.outputs.outcome }}
        run: |
          set -euo pipefail
          node_modules/.bin/windlass history --json --file "$STACK_FILE" --env "$ENVIRONMENT" > "$RUNNER_TEMP/after.json" ||
            [ -s "$RUNNER_TEMP/after.json" ]
          # One entry for each cluster in which this run has made a release, or which no longer answers.
          changes=$(jq --slurpfile before "$RUNNER_TEMP/before.json" --arg environment "$ENVIRONMENT" '
            def places: if .clusters then .clusters | with_entries(.key |= "\($environment)/\(.)") else {($environment): .} end;
            def running: [.releases[]? | select(.status == "deployed")] | last | .number;
            ($before[0] | places) as $earlier
            | [places | to_entries[] | select(.value.releases[-1].number != $earlier[.key].releases[-1].number)
              | {place: .key, verdict: .value.releases[-1].verdict, runs: (.value | running), ran: ($earlier[.key] | running)}]' \
            "$RUNNER_TEMP/after.json")
          any_change() { jq --exit-status "any($1)" <<< "$changes" > /dev/null; }
          finish() {
            echo "outcome=$1" >> "$GITHUB_OUTPUT"
            exit "$2"
          }
          if [ "$DEPLOY" = deployed ]; then
            if any_change '.verdict.outcome != "verified"'; then finish not-verified 0; fi
            finish deployed 0
          fi
          # A retry of such a release makes no new one.
          kept='[(.clusters // [.])[].releases[-1].verdict | .whyKept // .mustStay] | any'
          if [ "$DEPLOY" = failed ] && jq --exit-status "$kept" "$RUNNER_TEMP/after.json" > /dev/null; then
            echo '::error::The release has failed, and Windlass has kept it. The step Deploy gives the ways out.'
            finish failed 1
          fi
          if [ "$changes" = '[]' ]; then finish refused 0; fi
          if any_change '.verdict.left == "migrating"'; then
            echo '::error::A replica may be migrating its data, so nothing is rolled back. The step Deploy says how to go on.'
            finish migrating 1
          fi
          roll_back() {
            if [ "$1" = null ]; then
              echo "::error::There is no earlier release to roll back to in $2."
              outcome=failed
              return 1
            fi
            echo "::notice::GitHub ends a cancelled job after 5 minutes. If this rollback is cut off, finish it with: windlass rollback $1 --file $STACK_FILE --env $2"
            for attempt in {1..12}; do
              status=0
              node_modules/.bin/windlass rollback "$1" --file "$STACK_FILE" --env "$2" 2>&1 | tee "$RUNNER_TEMP/rollback.txt" || status=$?
              # The lock of a killed deploy expires.
              if [ "$status" -ne 4 ] || [ "$attempt" -eq 12 ]; then break; fi
              sleep 10
            done
            if [ "$status" -eq 0 ]; then return 0; fi
            # A deploy that was killed during a migration has left no verdict, but its rollback is refused.
            if grep --quiet -- --abandon-migration "$RUNNER_TEMP/rollback.txt"; then
              echo '::error::A replica may be migrating its data, so nothing is rolled back. Deploy again to go on waiting.'
              finish migrating 1
            fi
            outcome=rollback-failed
            return "$status"
          }
          code=0
          outcome=rolled-back
          # These run the new release or a part of it. Windlass refuses a rollback that would need a consent.
          mapfile -t open < <(jq --raw-output '
            .[] | select(.runs != .ran or (.verdict.left | IN("rolled-back", "unchanged") | not)) | "\(.ran) \(.place)"' <<< "$changes")
          for one in "${open[@]}"; do roll_back "${one% *}" "${one#* }" || code=$?; done
          finish "$outcome" "$code"
      - *cleanup
  notify:
    name: Notify
    needs:
      - check
      - select
      - images
      - plan
      - deploy
    if: ${{ always() }}
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions: {}
    steps:
      - name: Notify
        env:
          STACK: "<stack>"
          WEBHOOK: ${{ secrets.SLACK_WEBHOOK_URL }}
          OUTCOME: ${{ needs.deploy.outputs.outcome }}
          DEPLOY: ${{ needs.deploy.result }}
          RESULTS: ${{ join(needs.*.result, ' ') }}
          ACTOR: ${{ github.actor }}
          RUN: ${{ format('{0}/{1}/actions/runs/{2}', github.server_url, github.repository, github.run_id) }}
        run: |
          set -euo pipefail
          if [ -z "$WEBHOOK" ]; then
            echo 'The repository has no secret SLACK_WEBHOOK_URL: no notification was sent.'
            exit 0
          fi
          case "$OUTCOME" in
            deployed) words='was deployed' ;;
            not-verified) words='was deployed, but is not verified' ;;
            migrating) words='may still be migrating its data, and needs a person' ;;
            rolled-back) words='failed and was rolled back' ;;
            rollback-failed) words='failed, and its rollback failed too' ;;
            locked) words='was not deployed: another command is changing it' ;;
            refused) words='was refused; nothing was changed' ;;
            interrupted) words='was interrupted and is incomplete' ;;
            failed) words='failed' ;;
            *)
              # A lost runner reports no outcome.
              case "$DEPLOY $RESULTS" in
                skipped*failure*) words='failed before anything was changed' ;;
                skipped*cancelled*) words='was cancelled before anything was changed' ;;
                skipped*) words='was planned; nothing was changed' ;;
                *) words='may have been changed, but the run has not reported how, and needs a person' ;;
              esac ;;
          esac
          jq --null-input --arg text "$STACK in $ENVIRONMENT $words, started by $ACTOR: $RUN" '{text: $text}' |
            curl --fail --silent --show-error --max-time 30 --retry 3 --header 'content-type: application/json' \
              --data @- --config <(printf 'url = "%s"\n' "$WEBHOOK")
