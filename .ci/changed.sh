# shellcheck shell=bash
# Chooses what `.ci/run changed` runs. It is a quick check of a change, and does not take the place of the gate.

# changed_files: prints the files that differ from BASE, committed or not. By default that is the branch's upstream, or else main.
changed_files() {
  local base
  base=$(git merge-base HEAD "${BASE:-$(git rev-parse -q --verify '@{upstream}' 2>/dev/null || echo main)}")
  git diff --name-only --no-renames "$base"
  git ls-files --others --exclude-standard
}

# plan_changes: reads the names of files, and prints what they can affect:
#
#   step NAME               a step of the gate
#   test PACKAGE PATTERN    these tests of a package, also the slow ones
#   short PACKAGE           the short tests of a package that imports a changed one
#   lint PACKAGE            vet and staticcheck
plan_changes() {
  local file
  while read -r file; do
    plan_steps "$file"
    case $file in
    *.md) plan_page "$file" ;;
    clients/python/consilium/*) echo "test ./clients/python ." && echo "test ./node/trainer ." ;; # no short test starts Python
    *) plan_package "$file" ;;
    esac
  done | sort -u | add_importers
}

plan_steps() {
  local steps=
  [[ $1 != *.py ]] || echo "step python"
  case $1 in
  docs/reference/python.md | clients/r/*) steps=clients ;;
  *.md | *_test.go) [[ $1 != tools/browser/* ]] || steps=browser ;;
  go.mod | go.sum | .ci/run) steps=$all ;;
  clients/python/*) steps="programs clients" ;;
  paillier/* | tools/hybrid/* | tools/rounds/*) steps=others ;;
  model/onnx/* | tools/onnx/*) steps=onnx ;;
  model/table/*postgres*) steps=postgres ;;
  node/page/* | tools/browser/*) steps=browser ;;
  tools/release.sh | tools/package/* | tools/container/*) steps=release ;;
  testnet/promises/* | node/migrate/* | */stored*.go) steps=promises ;;
  testnet/cases/*) steps=cases ;;
  examples/*.toml) steps=demo ;;
  esac
  # shellcheck disable=SC2086
  [ -z "$steps" ] || printf 'step %s\n' $steps
}

# plan_page FILE: the checks of all pages, the page's own commands, and the tests in each file that names the page in a string.
plan_page() {
  local name=${1##*/} file
  echo "test ./internal/test/docs ."
  ! grep -qs '^```console' "$1" || echo "test ./cmd/hospital-node ^TestManual\$/^$name\$"

  for file in $(git grep -lE "[\"/]${name//./\\.}\"" -- '*_test.go' ':!internal/test/docs' ':!tools'); do
    echo "test ./${file%/*} ^($(sed -nE 's/^func (Test\w+).*/\1/p' "$file" | paste -sd'|'))\$"
  done
}

# plan_package FILE: a file belongs to the nearest package above it, which may embed it or read it in a test.
plan_package() {
  local folder=$1
  [[ $1 != tools/* && $1 != testnet/promises/programs/* ]] || return 0 # these have modules of their own
  [[ $1 != *.go ]] || echo "test ./internal/test/archtest ."
  while [[ $folder == */* ]]; do
    folder=${folder%/*}
    [[ $folder/ != */testdata/* ]] && compgen -G "$folder/*.go" >/dev/null || continue

    echo "test ./$folder ."
    [[ $1 != *.go ]] || echo "lint ./$folder"
    [[ $1 == *_test.go || $1 == */testdata/* ]] || echo "imported ./$folder"
    return
  done
}

# add_importers: replaces the lines "imported PACKAGE" of a plan by the packages whose tests depend on one of these.
add_importers() {
  local plan
  plan=$(cat)
  grep -v '^imported ' <<<"$plan" || true
  grep -q '^imported ' <<<"$plan" || return 0

  go list -e -test -f '{{if .ForTest}}{{else}}{{.ImportPath}} {{join .Deps " "}}{{end}}' ./... | PLAN=$plan awk '
    BEGIN { n = split(ENVIRON["PLAN"], lines, "\n"); for (i = 1; i <= n; i++) planned[lines[i]] }
    { gsub(/consilium\//, "./") }
    sub(/\.test$/, "", $1) && !(("test " $1 " .") in planned) {
      for (i = 2; i <= NF; i++) if (("imported " $i) in planned) { print "short " $1; next }
    }'
}
