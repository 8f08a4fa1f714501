# Completion of masterd for fish: masterd completion fish | source

function __masterd_candidates
    set -l words (commandline -opc)
    set -l current (commandline -ct)
    set -l lines ($words[1] complete -- $words "$current" 2>/dev/null)
    echo $lines[1] | read -l kind prefix
    set -l value (string sub -s (math (string length -- "$prefix") + 1) -- "$current")
    switch "$kind"
        case file program
            string join -- \n "$prefix"(__fish_complete_path "$value")
        case directory
            string join -- \n "$prefix"(__fish_complete_directories "$value")
        case '*'
            string join -- \n "$prefix"$lines[2..]
    end
end

complete -c masterd -f -a '(__masterd_candidates)'
